//! Which scenarios start on a real cluster, and in which order.

use std::cmp::Reverse;

use crate::Scenario;

/// Scenarios that take 100 s or more, longest first. The embedded tests print their times with `--nocapture`.
pub const LONGEST: &[&str] = &[
    "a_restored_release_continues_at_its_step",
    "without_a_record_no_pod_moves_until_a_new_template",
    "a_workload_created_again_over_its_pods_is_held",
    "a_rollback_outlasts_argo_cds_client_side_applies",
    "a_rollback_outlasts_argo_cds_server_side_applies",
    "a_rollback_outlasts_argo_cds_replacements",
    "a_rollback_outlasts_fluxs_kustomization",
    "a_rollback_outlasts_fluxs_helm_retries",
    "a_fix_at_one_pod_or_none_stays_within_its_step",
    "scaling_to_one_pod_and_back_keeps_the_stable_version",
    "a_superseded_version_goes_back_to_the_stable_one",
    "back_from_zero_the_step_keeps_its_share",
    "a_single_pod_is_updated_and_growth_keeps_the_share",
    "on_delete_evicts_in_parallel_within_the_budget",
    "a_workloads_own_pause_stops_the_release",
    "a_paused_rollout_stands_still_until_it_is_resumed",
    "a_cloneset_with_a_surge_is_never_short_of_a_pod",
    "a_batch_of_a_statefulset_goes_in_parallel_inside_its_budget",
    "a_broken_image_stops_at_its_step_and_is_rolled_back",
    "a_threshold_of_zero_waits_for_every_pod",
    "another_change_in_a_pause_waits_for_its_end",
    "steps_edited_in_a_pause_wait_for_its_end",
    "a_strategy_that_is_applied_in_mid_release_is_held_again",
    "a_second_change_restarts_the_steps",
    "min_ready_seconds_are_kept_and_waited_for",
    "a_canary_that_crashes_after_its_percentage_is_reached_blocks",
    "a_rollout_waits_out_the_grace_period_of_old_pods",
    "a_workload_of_a_force_deleted_rollout_stays_held_and_is_reported",
    "reapplying_a_manifest_keeps_the_hold",
    "scaling_during_a_step_ends_at_its_share",
    "a_percentage_then_a_number_then_all",
    "a_new_identity_starts_a_failed_rollout_again",
    "a_lost_pod_comes_back_with_the_label_of_its_batch",
    "scaling_a_paused_rollout_adds_pods_and_replaces_none",
    "a_paused_release_stands_still_until_it_is_resumed",
    "a_threshold_in_percent_refers_to_updated_pods",
    "a_workload_may_be_referenced_in_any_api_version",
    "an_approval_amid_writes_of_the_status_is_kept",
    "pods_updated_in_place_are_counted",
    "an_exhausted_budget_is_named",
    "a_rollback_after_a_second_change_is_recognized",
    "a_rollback_skips_the_steps",
    "a_stuck_release_rolls_back_by_itself",
    "a_recreated_workload_keeps_step_and_status",
    "a_pause_set_to_zero_is_an_approval",
    "a_finished_rollout_makes_no_writes",
    "a_corrupted_saved_strategy_is_reported",
    "a_partition_lowered_during_a_pause_is_raised_again",
    "a_deleted_batch_release_is_recreated",
    "without_a_threshold_max_unavailable_may_be_unready",
    "a_change_that_the_webhook_missed_is_held",
    "a_release_ends_with_its_pods_labelled_by_the_users_id",
    "a_mark_that_is_removed_is_put_back",
    "a_jump_to_an_invalid_step_is_ignored",
];

/// Sorts the longest first, so that the run does not end waiting for a few that started late.
pub fn longest_first(mut scenarios: Vec<Scenario>) -> Vec<Scenario> {
    // The registry ends with the batch releases, which take longer because they cover several kinds.
    scenarios.reverse();
    scenarios.sort_by_key(place);
    scenarios
}

/// The first quick scenario of each theme, or its shortest if all take long. Expects the registry's order.
pub fn one_of_each_theme(scenarios: &[Scenario]) -> Vec<Scenario> {
    let themes = scenarios.chunk_by(|one, next| one.theme == next.theme);
    themes.filter_map(|theme| theme.iter().copied().min_by_key(|it| Reverse(place(it)))).collect()
}

/// Its place among the longest; all others share the last.
fn place(scenario: &Scenario) -> usize {
    LONGEST.iter().position(|name| *name == scenario.name).unwrap_or(LONGEST.len())
}
