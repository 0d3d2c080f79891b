//! The handlers of `/config` and `/mode`.

use serde::Deserialize;
use serde_json::{Value, json};

use super::Call;
use crate::error::{Code, Error};
use crate::http::Reply;
use crate::registration::reject_rules;
use crate::store::{Config, Metadata, Mode, Operation, Subject};

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct ConfigRequest {
    alias: Option<String>,
    normalize: Option<bool>,
    compatibility: Option<String>,
    compatibility_group: Option<String>,
    default_metadata: Option<Metadata>,
    override_metadata: Option<Metadata>,
    default_rule_set: Option<Value>,
    override_rule_set: Option<Value>,
    compatibility_policy: Option<String>,
    validate_fields: Option<bool>,
    validate_new_schemas: Option<bool>,
}

impl ConfigRequest {
    fn into_config(self) -> Result<Config, Error> {
        reject_rules(self.default_rule_set.as_ref())?;
        reject_rules(self.override_rule_set.as_ref())?;
        if let Some(policy) = self.compatibility_policy.filter(|it| !it.eq_ignore_ascii_case("STRICT")) {
            return Err(Error::unsupported(&format!("compatibilityPolicy={policy}")));
        }
        if self.validate_fields == Some(true) {
            return Err(Error::unsupported("data contracts (validateFields=true)"));
        }
        if self.validate_new_schemas == Some(false) {
            return Err(Error::unsupported("validateNewSchemas=false"));
        }
        Ok(Config {
            alias: self.alias,
            normalize: self.normalize,
            compatibility_level: self.compatibility.as_deref().map(str::parse).transpose()?,
            compatibility_group: self.compatibility_group,
            default_metadata: self.default_metadata,
            override_metadata: self.override_metadata,
        })
    }
}

#[derive(Deserialize)]
struct ModeRequest {
    mode: Option<String>,
}

impl Call<'_, '_> {
    /// Returns whether a request for a scope without its own setting gets the inherited one.
    fn inherits(&self, scope: &Subject) -> bool {
        *scope == Subject::default() || self.query.flag("defaultToGlobal")
    }

    pub(super) fn get_config(&self, scope: &Subject) -> Result<Reply, Error> {
        let effective = self.store().config(scope);
        match self.store().own_config(scope) {
            _ if self.inherits(scope) => Ok(Reply::json(effective)),
            // Clients expect a level in every configuration.
            Some(own) => {
                Ok(Reply::json(Config { compatibility_level: effective.compatibility_level, ..own.clone() }))
            }
            None => Err(Code::CompatibilityNotConfigured
                .error(format!("Subject '{scope}' does not have subject-level compatibility configured"))),
        }
    }

    pub(super) fn update_config(&mut self, scope: Subject) -> Result<Reply, Error> {
        let update = self.request.json::<ConfigRequest>()?.into_config()?;
        scope.check_scope()?;
        self.store().check_writable(&scope)?;
        let config = update.or(self.store().own_config(&scope).cloned().unwrap_or_default());
        // The level is `compatibility` here, but `compatibilityLevel` in other responses.
        let mut reply = json!(Config { compatibility_level: None, ..config.clone() });
        if let Some(level) = config.compatibility_level {
            reply["compatibility"] = json!(level);
        }
        self.writer.apply([Operation::SetConfig { scope, config: Some(config) }])?;
        Ok(Reply::Json(reply))
    }

    pub(super) fn delete_config(&mut self, scope: Subject) -> Result<Reply, Error> {
        let previous = match self.store().own_config(&scope) {
            _ if scope == Subject::default() => self.store().config(&scope),
            Some(own) => own.clone(),
            None => return Err(scope.not_found()),
        };
        self.store().check_writable(&scope)?;
        self.writer.apply([Operation::SetConfig { scope, config: None }])?;
        Ok(Reply::json(previous))
    }

    pub(super) fn get_mode(&self, scope: &Subject) -> Result<Reply, Error> {
        if self.store().own_mode(scope).is_none() && !self.inherits(scope) {
            let message = format!("Subject '{scope}' does not have subject-level mode configured");
            return Err(Code::ModeNotConfigured.error(message));
        }
        Ok(Reply::Json(json!({"mode": self.store().mode(scope)})))
    }

    pub(super) fn update_mode(&mut self, scope: Subject) -> Result<Reply, Error> {
        let name = self.request.json::<ModeRequest>()?.mode.unwrap_or_default();
        let mode: Mode = name.parse()?;
        scope.check_scope()?;
        let store = self.store();
        if mode == Mode::Import
            && store.mode(&scope) != Mode::Import
            && !self.query.flag("force")
            && let Some(version) = store.all().find(|it| !it.deleted && scope.contains(&it.subject))
        {
            return Err(Code::OperationNotPermitted.error(format!(
                "Cannot import because subject '{}' has schemas; delete them, or set force=true",
                version.subject
            )));
        }
        self.writer.apply([Operation::SetMode { scope, mode: Some(mode) }])?;
        Ok(Reply::Json(json!({"mode": name})))
    }

    pub(super) fn delete_mode(&mut self, scope: Subject) -> Result<Reply, Error> {
        if self.store().own_mode(&scope).is_none() && scope != Subject::default() {
            return Err(scope.not_found());
        }
        let previous = self.store().mode(&scope);
        self.writer.apply([Operation::SetMode { scope, mode: None }])?;
        Ok(Reply::Json(json!({"mode": previous})))
    }
}
