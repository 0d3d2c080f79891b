//! Tracks whether the current command certainly runs.
//!
//! Each process, function, loop and iteration has a frame, and `exit`, `return`, `break` and
//! `continue` jump to the end of one. A branch whose condition is not known runs in an uncertain
//! frame. A jump out of an uncertain frame may not happen, so it stops there, and makes the rest of
//! its target uncertain instead. What an uncertain frame writes is unknown after that frame.

use super::Shell;

/// The exit status of a command.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Status {
    Code(u8),
    /// A program was reported instead of run. The commands after its `&&` still apply, but it
    /// decides nothing else.
    Assumed,
    Unknown,
    /// The end of a branch is not reached.
    Unreached,
}

impl Status {
    pub(super) const SUCCESS: Self = Self::Code(0);

    /// Returns the status of a command that takes one of two branches.
    pub(super) fn or(self, other: Self) -> Self {
        match (self, other) {
            (Self::Unreached, status) | (status, Self::Unreached) => status,
            (Self::Assumed, Self::SUCCESS) | (Self::SUCCESS, Self::Assumed) => Self::Assumed,
            _ if self == other => self,
            _ => Self::Unknown,
        }
    }

    pub(super) const fn is_success(self) -> Option<bool> {
        if let Self::Code(code) = self { Some(code == 0) } else { None }
    }
}

impl From<Option<bool>> for Status {
    fn from(is_success: Option<bool>) -> Self {
        is_success.map_or(Self::Unknown, |is_success| Self::Code((!is_success).into()))
    }
}

/// A jump to the end of the frame at an index.
pub(super) struct Jump {
    pub(super) frame: usize,
    pub(super) status: Status,
}

pub(super) type Flow = Result<Status, Jump>;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    /// The container, or a process that it does not wait for.
    Job,
    Shell,
    Subshell,
    /// A function, or a file that `source` reads.
    Function,
    Loop,
    Iteration,
    Branch,
}

pub(super) const PROCESSES: [Kind; 3] = [Kind::Job, Kind::Shell, Kind::Subshell];

/// The reason why a frame is uncertain, in order of precedence.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Doubt {
    Condition,
    EndlessLoop,
    Unsupported,
    /// The code does not run, because a change of the cluster has failed.
    Failure,
}

struct Frame {
    id: u64,
    kind: Kind,
    doubt: Option<Doubt>,
    /// The status of the jumps that may have ended the frame.
    status: Status,
}

/// A value, and the uncertain frame in which it was written.
#[derive(Clone, Default, PartialEq)]
pub(super) struct Tracked<T> {
    pub(super) value: T,
    /// The id of the frame. The outermost frame, which lasts forever, has 0.
    frame: u64,
}

#[derive(Default)]
pub(super) struct Frames {
    stack: Vec<Frame>,
    next_id: u64,
}

impl Frames {
    /// Marks a value as written now.
    pub(super) fn track<T>(&self, value: T) -> Tracked<T> {
        let uncertain = self.stack.iter().rfind(|frame| frame.doubt.is_some());
        Tracked { value, frame: uncertain.map_or(0, |frame| frame.id) }
    }

    /// Returns a value, unless it may not have been written.
    pub(super) fn known<'v, T>(&self, tracked: &'v Tracked<T>) -> Option<&'v T> {
        let is_open = self.stack.binary_search_by_key(&tracked.frame, |frame| frame.id).is_ok();
        (is_open || tracked.frame == 0).then_some(&tracked.value)
    }

    /// Makes the rest of a frame uncertain.
    pub(super) fn doubt(&mut self, index: usize, doubt: Doubt) {
        self.stack[index].doubt = self.stack[index].doubt.max(Some(doubt));
    }

    /// Returns why the current command may not run.
    pub(super) fn current_doubt(&self) -> Option<Doubt> {
        self.stack.iter().filter_map(|frame| frame.doubt).max()
    }

    /// Returns the indexes and kinds of the frames, from the innermost one.
    pub(super) fn outwards(&self) -> impl Iterator<Item = (usize, Kind)> {
        self.stack.iter().map(|frame| frame.kind).enumerate().rev()
    }

    /// Returns the index of the innermost frame of one of these kinds, or else of the outermost
    /// one.
    pub(super) fn innermost(&self, kinds: &[Kind]) -> usize {
        self.stack.iter().rposition(|frame| kinds.contains(&frame.kind)).unwrap_or(0)
    }
}

impl Shell<'_, '_> {
    pub(super) fn frame(&mut self, kind: Kind, action: impl FnOnce(&mut Self) -> Flow) -> Flow {
        let (index, id) = (self.frames.stack.len(), self.frames.next_id);
        self.frames.next_id += 1;
        self.frames.stack.push(Frame { id, kind, doubt: None, status: Status::Unreached });
        let flow = action(self);
        let Frame { doubt, status: earlier, .. } = self.frames.stack.remove(index);
        match (flow, doubt) {
            (_, Some(Doubt::Failure)) => Ok(earlier),
            (Ok(_), Some(Doubt::Unsupported)) => Ok(Status::Unknown),
            (Ok(status), _) => Ok(status.or(earlier)),
            (Err(jump), Some(Doubt::Unsupported)) if jump.frame == index => Ok(Status::Unknown),
            (Err(jump), _) if jump.frame == index => Ok(jump.status.or(earlier)),
            (Err(jump), None) => Err(jump),
            (Err(_), Some(_)) if self.frames.current_doubt() == Some(Doubt::Failure) => Ok(earlier),
            (Err(jump), Some(doubt)) => {
                let target = &mut self.frames.stack[jump.frame];
                // Scripts exit with an error if a check fails, and a project that works passes it.
                if PROCESSES.contains(&target.kind)
                    && jump.status.is_success() == Some(false)
                    && doubt == Doubt::Condition
                {
                    self.assume_no_error();
                } else {
                    target.status = target.status.or(jump.status);
                    self.frames.doubt(jump.frame, doubt);
                }
                Ok(earlier)
            }
        }
    }

    /// Interprets code that may or may not run.
    pub(super) fn maybe(&mut self, doubt: Doubt, action: impl FnOnce(&mut Self) -> Flow) -> Status {
        let flow = self.frame(Kind::Branch, |shell| {
            shell.frames.doubt(shell.frames.innermost(&[Kind::Branch]), doubt);
            action(shell)
        });
        flow.unwrap_or(Status::Unknown)
    }

    /// Interprets code that runs any number of times, until it makes nothing further unknown.
    pub(super) fn any_number_of_times(
        &mut self,
        doubt: Doubt,
        mut action: impl FnMut(&mut Self) -> Flow,
    ) -> Status {
        let mut status = Status::Unreached;
        loop {
            let before = self.count_unknown();
            status = status.or(self.maybe(doubt, &mut action));
            if self.count_unknown() <= before {
                return status;
            }
        }
    }

    /// Returns the jump that ends the current process.
    pub(super) fn exit(&self, status: Status) -> Jump {
        Jump { frame: self.frames.innermost(&PROCESSES), status }
    }

    /// Ends the current process, but continues to interpret it, to name the commands that follow.
    pub(super) fn exit_and_name_rest(&mut self, status: Status) {
        let index = self.frames.innermost(&PROCESSES);
        self.frames.stack[index].status = status;
        self.frames.doubt(index, Doubt::Failure);
    }

    /// Returns the jump for a command that never ends.
    pub(super) fn block(&mut self) -> Jump {
        let frame = self.frames.innermost(&[Kind::Job]);
        self.has_endless_job |= frame > 0;
        Jump { frame, status: Status::Unknown }
    }
}
