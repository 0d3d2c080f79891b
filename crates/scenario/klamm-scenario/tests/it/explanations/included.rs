//! Stops each included scenario after some of its steps, and checks the explanations there.

use klamm_diagnosis::explain::Question;
use klamm_history::wait::partitions_of;
use klamm_scenario::{IncrementalRunner, OpenOptions};
use klamm_world::{World, is_internal_topic};

use super::play::Play;
use super::{Verdicts, observations, stalls};

/// The numbers of steps after which a scenario is stopped.
const STOPS: [usize; 5] = [4, 7, 11, 17, usize::MAX];

pub(super) fn check(name: &str, text: &str, verdicts: &mut Verdicts) {
    let mut runner = IncrementalRunner::default();
    let mut previous_line = 0;
    for steps in STOPS {
        let opening = OpenOptions { steps, ..OpenOptions::default() };
        let (session, entries) = runner.open(name, text, opening).unwrap();
        let line = entries.last().map_or(0, |entry| entry.line);
        if std::mem::replace(&mut previous_line, line) == line {
            return;
        }
        let script = Vec::from_iter(text.lines().take(line)).join("\n");
        let play = Play::of(session.world(), &format!("// {name}\n{script}"));
        for question in choose_questions(&play) {
            observations::check_facts(&play, &play.why(&question), verdicts);
        }
        stalls::check_waits(&play, verdicts);
    }
}

/// Returns the questions about the first partition and the first group.
fn choose_questions(play: &Play) -> Vec<Question> {
    let mut questions = vec![Question::Balance];
    let topic = play.inspect(World::topics).into_keys().find(|topic| !is_internal_topic(topic));
    let partitions = topic.and_then(|topic| play.inspect(|world| partitions_of(world, &topic)));
    if let Some(at) = partitions.into_iter().flatten().next() {
        questions.extend([
            Question::Produce(at.clone()),
            Question::HighWatermark(at.clone()),
            Question::Leader(at.clone()),
            Question::Isr(at.clone(), None),
            Question::Consume { partition: at, offset: None, read_committed: true },
        ]);
    }
    if let Some(group) = play.inspect(World::groups).into_keys().next() {
        questions.push(Question::Group(group));
    }
    questions
}
