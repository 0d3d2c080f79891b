//! Request entry points of the group coordinator (`GroupCoordinatorService`). Each routes the
//! request to its shard, or responds with an error.

mod admin;
mod members;
mod modern;
mod offsets;
mod share_state;
