//! The scenarios of the Rollout and the BatchRelease.

/// The second half of `with_scenarios`.
#[doc(hidden)]
#[macro_export]
macro_rules! with_rollout_scenarios {
    ($callback:ident $($earlier:tt)*) => {
        $callback! {
            $($earlier)*
            protection {
                a_label_that_keeps_being_removed_is_reported_and_changes_are_held,
                ending_a_release_early_is_warned_of,
                deleting_a_hand_written_batch_release_is_warned_of,
            }
            causes {
                a_stuck_rollout_says_why_pods_cannot_be_created,
                a_statefulset_rollout_says_why_pods_cannot_be_created,
                a_failing_probe_is_quoted,
                a_stuck_release_rolls_back_by_itself,
                a_failed_rollout_rolls_back_by_itself_and_stays_failed,
            }
            containers {
                a_canary_that_crashes_after_its_percentage_is_reached_blocks,
                a_pod_that_has_stopped_is_not_taken_for_a_lost_node,
                a_statefulset_rollout_names_the_liveness_probe_that_kills,
                a_rollout_names_the_liveness_probe_that_kills,
                a_statefulset_rollout_waits_out_the_grace_period_of_old_pods,
                a_rollout_waits_out_the_grace_period_of_old_pods,
                a_statefulset_rollout_follows_an_init_container,
                a_rollout_names_a_sidecar_that_does_not_start,
            }
            kstatus {
                a_rollout_is_current_only_where_it_waits_for_a_user,
                a_broken_release_stalls_and_its_revert_leaves_no_stale_step,
                an_automatic_rollback_stays_stalled_until_the_rollout_is_edited,
                a_statefulset_rollout_is_current_at_its_percent_and_stalled_when_failed,
                a_block_stalls_at_once_only_if_it_needs_a_person,
            }
            canary {
                a_canary_deployment_runs_the_steps_and_goes_at_the_end,
                a_third_version_and_a_rollback_only_replace_the_canary,
                a_canary_follows_scaling_and_comes_back_when_deleted,
                disabling_and_deleting_a_rollout_leave_no_canary,
                a_patch_that_leaves_the_selector_blocks_until_it_is_fixed,
                a_restored_canary_release_continues_with_one_canary,
                a_canary_that_loses_its_owners_replaces_no_old_pod,
            }
            abort {
                only_a_complete_abort_skips_the_webhook,
            }
            restore {
                a_restored_release_continues_at_its_step,
                without_a_record_no_pod_moves_until_a_new_template,
                a_workload_created_again_over_its_pods_is_held,
            }
            scaled_down {
                a_failing_step_waits_for_pods_at_one_and_at_zero,
                a_failing_release_is_rolled_back_once_it_has_pods_again,
                a_later_step_that_fails_is_not_passed_either,
            }
            applies {
                an_applier_fixes_a_release_and_rolls_it_back,
                after_a_release_an_applier_changes_and_drops_its_strategy,
                after_an_automatic_rollback_an_apply_gives_its_own_template,
                after_an_automatic_rollback_the_next_version_stops_at_the_percent,
                the_stable_manifest_reaches_all_pods_unless_it_says_0_percent,
                fields_that_were_left_borrowed_are_given_back,
                the_number_of_steps_may_change_together_with_the_template,
            }
            synced {
                a_rollback_outlasts_argo_cds_client_side_applies,
                a_rollback_outlasts_argo_cds_server_side_applies,
                a_rollback_outlasts_argo_cds_replacements,
                a_rollback_outlasts_fluxs_kustomization,
                a_rollback_outlasts_fluxs_helm_retries,
                a_revert_or_a_persons_repeat_ends_the_hold,
            }
            scaled {
                a_set_that_grows_in_a_step_reverts_the_surplus,
                an_ordered_set_that_grows_keeps_the_share,
                scaling_in_keeps_the_share_of_the_step,
                scaling_during_a_step_ends_at_its_share,
                scaling_a_paused_rollout_adds_pods_and_replaces_none,
                scaling_during_a_roll_back_leaves_no_new_pod,
                a_release_finishes_at_zero_replicas,
                scaling_an_idle_workload_starts_no_release,
                nodes_that_come_and_go_keep_the_share_of_the_step,
                a_percentage_then_a_number_then_all,
            }
            surplus {
                a_broken_canary_does_not_keep_an_ordered_set_down,
                a_fix_at_one_pod_or_none_stays_within_its_step,
                a_timed_step_does_not_pass_without_a_canary,
                scaling_to_one_pod_and_back_keeps_the_stable_version,
                back_from_zero_the_step_keeps_its_share,
                a_single_pod_is_updated_and_growth_keeps_the_share,
                a_superseded_version_goes_back_to_the_stable_one,
                superseded_pods_that_cannot_go_back_get_the_fix_first,
            }
            standstill {
                a_roll_back_in_a_pause_is_done_at_once,
                another_change_in_a_pause_waits_for_its_end,
                steps_edited_in_a_pause_wait_for_its_end,
                a_paused_rollout_can_be_disabled,
                a_paused_rollout_can_be_deleted,
                a_jump_to_an_invalid_step_is_ignored,
                a_daemonset_follows_jumps_and_edited_steps,
                a_pause_set_to_zero_is_an_approval,
            }
            shapes {
                without_a_threshold_max_unavailable_may_be_unready,
                a_threshold_of_zero_waits_for_every_pod,
                a_threshold_in_percent_refers_to_updated_pods,
                an_ordered_set_goes_step_by_step,
                min_ready_seconds_are_kept_and_waited_for,
                a_template_with_a_hash_among_its_labels_is_released,
                on_delete_evicts_in_parallel_within_the_budget,
                a_workload_under_on_delete_is_rolled_back,
                a_workload_under_on_delete_goes_batch_by_batch,
                pods_update_in_parallel_within_max_unavailable,
                the_recreate_strategy_is_reported_before_any_change,
            }
            health {
                a_crashing_canary_stops_a_deployment,
                a_crashing_canary_stops_a_statefulset,
                a_crashing_canary_stops_a_daemonset,
                a_crashing_canary_stops_a_cloneset,
                a_crashing_canary_stops_an_advanced_statefulset,
                a_crashing_canary_stops_an_advanced_daemonset,
                a_crash_after_an_in_place_update_stops_the_release,
                an_approval_does_not_pass_a_crashing_canary,
                a_crashing_canary_stops_a_batch_release_without_a_rollout,
            }
            metadata {
                a_statefulset_with_a_long_name_rolls_back_in_batches,
                an_advanced_statefulset_with_a_long_name_rolls_back_in_batches,
                the_rollout_id_annotation_may_be_any_text,
                the_id_of_a_batch_release_may_be_any_text,
                a_deployment_shows_the_counts_of_each_ready_step,
                a_resource_saved_with_part_of_its_status_is_accepted,
            }
            mishaps {
                a_lost_pod_comes_back_with_the_label_of_its_batch,
                a_lost_pod_that_has_not_moved_comes_back_stable,
                a_recreated_workload_keeps_step_and_status,
                a_rollout_without_its_workload_can_be_deleted,
                reapplying_a_manifest_keeps_the_hold,
                a_strategy_that_is_applied_in_mid_release_is_held_again,
                an_approval_amid_writes_of_the_status_is_kept,
                rollback_in_batch_is_ignored_on_unsupported_kinds,
                pods_that_need_no_update_are_labelled_and_kept,
                a_corrupted_saved_strategy_is_reported,
            }
            release {
                a_deployment_goes_batch_by_batch_and_is_given_back,
                a_statefulset_goes_batch_by_batch_and_is_given_back,
                a_daemonset_goes_batch_by_batch_and_is_given_back,
                a_cloneset_goes_batch_by_batch_and_is_given_back,
                an_advanced_statefulset_goes_batch_by_batch_and_is_given_back,
                an_advanced_daemonset_goes_batch_by_batch_and_is_given_back,
                removing_batch_partition_hands_the_workload_back,
                deleting_a_running_release_hands_the_workload_back,
                an_unreleasable_workload_is_reported_and_left_alone,
                a_paused_release_stands_still_until_it_is_resumed,
                a_workload_that_is_scaled_keeps_the_share_of_its_batch,
                a_set_that_is_scaled_reverts_the_surplus,
                an_unready_batch_is_reported_as_stuck,
                a_batch_of_a_statefulset_goes_in_parallel_inside_its_budget,
                a_template_that_changes_under_a_release_moves_nothing,
                a_release_started_by_openkruise_continues,
            }
            steps {
                a_deployment_goes_step_by_step,
                a_statefulset_goes_step_by_step,
                a_daemonset_goes_step_by_step,
                a_cloneset_goes_step_by_step,
                an_advanced_statefulset_goes_step_by_step,
                an_advanced_daemonset_goes_step_by_step,
                a_timed_pause_ends_by_itself,
                percentages_and_numbers_may_be_mixed,
                a_new_rollout_moves_nothing,
                a_release_ends_with_its_pods_labelled_by_the_users_id,
            }
            users {
                a_paused_rollout_stands_still_until_it_is_resumed,
                a_jump_reaches_the_requested_step,
                a_rollout_that_is_disabled_gives_the_workload_back,
                a_rollout_that_is_deleted_gives_the_workload_back,
                a_release_continues_after_its_steps_are_edited,
                scaling_keeps_the_share_of_the_step,
                a_mark_that_is_removed_is_put_back,
                a_recreated_workload_stays_at_its_step,
                a_deleted_batch_release_is_recreated,
                a_workload_of_a_force_deleted_rollout_stays_held_and_is_reported,
                scaling_up_at_one_percent_moves_no_further_pod,
                a_second_rollout_of_a_workload_stays_inactive,
            }
            changes {
                a_rollback_skips_the_steps,
                a_roll_back_is_seen_in_a_pause,
                a_roll_back_in_batches_goes_through_the_steps,
                a_second_change_restarts_the_steps,
                a_rollback_after_a_second_change_is_recognized,
                a_change_that_the_webhook_missed_is_held,
                a_broken_image_stops_at_its_step_and_is_rolled_back,
            }
            blue_green {
                all_old_pods_stay_until_the_last_step_is_approved,
                a_third_version_is_held_and_a_rollback_replaces_no_old_pod,
                a_rolled_back_template_removes_no_pod_before_the_release_ends,
                an_apply_in_mid_release_succeeds_and_lets_no_old_pod_go,
                scaling_keeps_a_full_set_of_old_pods,
                a_broken_version_costs_no_old_pod_and_is_rolled_back,
                the_autoscaler_comes_back_when_the_workload_is_gone,
                a_restored_blue_green_release_continues_at_its_step,
                no_new_pod_starts_while_the_deployment_or_the_rollout_is_paused,
                new_pods_that_a_cloneset_loses_count_against_the_threshold,
            }
            min_ready {
                paused_stays_false_and_the_strategy_type_rolling_update,
                min_ready_seconds_and_progress_deadline_are_inflated_and_three_annotations_saved,
                max_unavailable_advances_batch_by_batch_even_with_max_surge_0,
                max_surge_stays_the_users_and_the_status_counts_it,
                batch_readiness_waits_for_the_original_min_ready_seconds,
                a_change_in_a_pause_starts_only_the_surge_and_reports_it,
                an_apply_changes_what_is_restored_but_not_the_pace,
                recreate_and_values_that_cannot_be_restored_are_refused,
                damaged_annotations_stop_even_a_waiting_release_until_they_are_repaired,
                inflated_values_are_never_saved_and_deleting_the_rollout_restores,
                a_continuous_release_opens_no_ungated_window_and_a_rollback_goes_at_once,
                scaling_to_zero_does_not_finish_a_failing_step_of_all_pods,
                the_window_follows_scaling_and_changed_steps,
                a_batch_is_stuck_after_the_original_progress_deadline,
                crashing_pods_open_no_further_window,
                annotations_of_an_earlier_release_are_not_restored,
                twelve_releases_of_one_replica_leave_the_spec_byte_for_byte,
            }
            min_ready_floor {
                a_rollback_removes_broken_pods_before_superseded_ones,
                an_automatic_rollback_keeps_the_floor,
                a_fix_replaces_broken_and_superseded_pods_and_no_stable_one,
                a_fix_keeps_the_only_pod_ready,
                a_deleted_rollout_leaves_no_raised_replica_set_with_pods,
                a_version_that_returned_in_a_pause_keeps_its_pods_until_broken_ones_are_gone,
                changes_in_quick_succession_keep_the_floor,
                a_new_rollout_id_alone_leaves_all_pods_available,
                growing_beside_a_broken_surge_keeps_the_floor,
                a_pause_keeps_the_last_pod_stable_where_no_window_can,
                no_surge_starts_at_a_version_that_was_withdrawn_at_zero,
                kubectl_undo_brings_no_old_window_back,
                a_saved_file_brings_no_old_window_back,
                the_users_own_pause_holds_even_the_surge,
            }
            failing {
                a_deployment_that_grows_keeps_its_floor_beside_a_broken_version,
                the_last_pod_of_a_deployment_without_a_surge_is_stable,
                a_broken_version_keeps_one_pod_and_never_the_last,
                no_pod_starts_at_a_version_that_was_withdrawn_at_zero,
                without_a_surge_only_the_first_new_pod_comes_early,
            }
            own_settings {
                kubectl_undo_brings_no_old_strategy_back,
                a_file_saved_in_mid_release_brings_no_old_strategy_back,
                a_paused_deployment_is_released_only_once_it_is_resumed,
                a_pause_that_does_not_stop_the_release_gets_a_warning,
            }
            kruise_versions {
                a_cloneset_written_in_v1beta1_is_held_and_released,
                a_cloneset_written_in_v1alpha1_is_held_and_released,
                a_cloneset_under_on_delete_is_released_by_eviction,
                a_daemonset_without_resources_is_released_only_when_it_changes,
                partitioned_scaling_leaves_no_node_without_its_daemon,
                partitioned_scaling_gives_a_superseded_pod_a_successor,
                nodes_left_empty_on_purpose_are_filled_step_by_step,
            }
            kruise {
                pods_updated_in_place_are_counted,
                an_in_place_rollback_creates_no_pod,
                a_cloneset_with_a_surge_is_never_short_of_a_pod,
                an_autoscaler_never_passes_the_share_of_a_cloneset,
                a_cloneset_rollback_removes_its_broken_pod,
                an_unordered_set_goes_step_by_step_and_back,
                a_set_with_reserved_ordinals_goes_step_by_step,
                a_lost_pod_that_returns_updated_is_counted_and_reported,
                the_partition_is_lowered_within_the_budget,
                an_exhausted_budget_is_named,
                a_workload_may_be_referenced_in_any_api_version,
                a_workloads_own_pause_stops_the_release,
                a_name_clash_with_an_advanced_statefulset_is_reported,
            }
        }
    };
}
