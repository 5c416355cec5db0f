//! The registry: every scenario by theme and name, once.

/// Hands the themes and their scenarios to a macro: `theme { scenario, .. }`.
#[macro_export]
macro_rules! with_scenarios {
    ($callback:ident) => {
        $callback! {
            published {
                the_published_example_is_rolled_out,
                the_sets_namespace_may_be_explicit,
                omitted_fields_get_the_published_defaults,
                labels_and_annotations_of_the_set_are_applied,
                a_field_dropped_from_the_rollout_is_removed_from_the_set,
                the_definition_fits_into_an_annotation,
                patches_by_kubectl_work,
                a_replaced_object_works_and_a_stale_one_is_a_conflict,
            }
            target {
                percent_50_of_4_moves_exactly_2,
                a_percentage_rounds_up_and_leaves_at_least_one_pod,
                percent_0_applies_the_template_and_moves_no_pod,
                at_100_percent_no_pod_runs_another_revision,
                raising_the_percentage_moves_the_difference_alone,
                lowering_the_percentage_moves_nothing_back_and_says_so,
                a_later_template_supersedes_the_one_before,
                the_target_is_never_passed_on_the_way,
                a_new_set_gets_all_its_pods_at_any_percentage,
                a_template_taken_back_before_it_moved_a_pod_moves_none,
            }
            order {
                the_highest_ordinal_goes_first,
                an_old_pod_that_is_not_ready_goes_before_all_others,
                ordinals_may_start_anywhere,
                a_terminating_pod_counts_as_moved,
                no_pod_moves_twice,
            }
            update_rules {
                zones_are_read_from_nodes_and_go_one_after_another,
                the_leader_goes_last_and_alone,
                max_unavailable_sets_the_pace_without_a_budget,
            }
            budget {
                the_budget_is_used_and_never_overrun,
                min_available_is_kept,
                without_a_budget_one_pod_moves_at_a_time_and_the_reason_says_so,
                a_budget_that_is_widened_on_the_way_is_used,
                a_budget_that_never_allows_blocks_and_names_the_remedy,
                two_budgets_block_and_are_both_named,
                two_rollouts_under_one_budget_do_not_overrun_it,
                a_budget_used_up_by_others_blocks_and_stops_the_deadline,
                a_blocked_rollout_makes_no_writes,
                the_interval_spaces_out_pod_by_pod,
                healthy_pods_go_through_the_eviction_api,
                ordered_ready_moves_one_at_a_time_and_says_so,
                the_next_pod_waits_for_min_ready_seconds_of_the_one_before,
                pods_that_die_while_they_soak_stop_the_rollout,
                unhealthy_pods_behind_a_budget_are_reported_with_the_remedy,
                unhealthy_pods_behind_a_budget_are_replaced_when_asked,
                a_rollout_goes_on_without_waiting_for_a_resync,
            }
            pause {
                a_pause_holds_until_it_is_resumed,
                a_template_is_applied_in_a_pause_and_moves_no_pod,
                replicas_are_applied_in_a_pause,
                a_pause_stops_the_deadline,
                a_pause_of_a_finished_rollout_changes_nothing,
                a_pause_of_a_half_done_rollout_survives_a_change_of_percent,
            }
            failure {
                a_broken_image_fails_and_names_pod_and_cause,
                a_broken_image_fails_without_a_budget_as_well,
                a_crashing_image_fails_and_names_pod_and_cause,
                a_new_set_with_a_broken_image_fails,
                a_slow_but_steady_rollout_does_not_fail,
                a_new_identity_starts_a_failed_rollout_again,
                a_change_of_channel_does_not_wake_a_failed_rollout,
                a_set_stuck_on_a_broken_image_takes_the_fix,
                a_set_with_only_broken_pods_takes_the_fix,
                crashing_pods_that_use_up_the_budget_take_the_fix,
                a_pod_stuck_terminating_is_named_and_not_force_deleted,
                a_failed_rollout_leaves_the_template_that_was_asked_for,
                a_change_of_percent_starts_a_failed_rollout_again,
                a_finished_rollout_stays_done_when_a_pod_is_lost,
                an_ordered_rollout_recovers_when_all_pods_are_lost,
                a_broken_pod_stops_the_rollout_though_the_budget_has_room,
            }
            rollback {
                a_rollback_moves_only_what_had_moved,
                rolling_back_a_broken_image_moves_only_the_broken_pods,
                rolling_back_a_broken_image_needs_no_budget,
                the_interval_does_not_hold_back_broken_pods,
                a_rollback_need_not_wait_for_the_rollout_to_end,
                a_rollback_comes_back_to_the_same_revision,
            }
            scaling {
                the_target_follows_the_replicas,
                progress_lost_by_scaling_down_is_recovered,
                omitted_replicas_are_never_written,
                giving_up_replicas_leaves_them_as_they_are,
                the_scale_subresource_scales_the_set,
                scaling_down_does_not_finish_a_failing_rollout,
                a_set_at_zero_replicas_is_done_and_comes_up_new,
                scaling_up_in_mid_rollout_keeps_the_budget,
                specified_replicas_are_restored,
            }
            adoption {
                a_set_that_exists_is_adopted_without_a_restart,
                a_set_adopted_with_another_template_is_paced_by_the_budget,
                a_rolling_update_in_the_spec_does_not_move_pods_by_itself,
                a_rollout_created_again_goes_on_from_the_pods_as_they_are,
                a_restart_by_kubectl_rolls_under_the_same_percent,
                a_field_that_somebody_changed_is_put_back,
                fields_of_other_managers_are_kept,
                another_writer_on_both_objects_does_not_stop_the_rollout,
            }
            backup {
                a_restored_rollout_keeps_its_stable_revision_and_its_hold,
                a_rollout_without_a_record_pauses_until_its_spec_changes,
                a_set_created_again_over_its_pods_is_held,
            }
            deletion {
                deleting_the_rollout_leaves_set_and_pods_as_they_are,
                deleting_a_running_rollout_stops_it,
                a_deleted_set_fails_the_rollout_and_is_not_recreated,
                a_deleted_set_is_created_again_for_a_new_identity,
                a_deleted_set_is_created_again_for_a_new_generation,
            }
            leak {
                a_leaked_pod_is_counted_and_reported,
                leaks_are_reported_by_default,
                a_pod_that_somebody_else_evicts_is_a_leak,
                a_leaked_pod_counts_as_moved,
                a_leak_can_pause_the_rollout_until_a_new_identity,
                a_leak_pause_ends_when_the_mode_is_changed,
                an_ignored_leak_is_not_reported,
                at_100_percent_nothing_leaks,
                a_moved_pod_that_is_lost_is_no_leak,
            }
            prevent {
                a_held_pod_that_is_lost_returns_at_the_stable_revision,
                template_and_partition_are_one_write,
                groups_move_in_parallel_within_the_budget,
                a_finished_rollout_settles_and_restarts_nothing,
                a_set_can_be_held_from_its_next_template_on,
                the_order_is_by_ordinal_alone,
                a_pause_raises_the_partition,
                a_partition_lowered_during_a_pause_is_raised_again,
                scaling_to_0_in_between_loses_the_hold_and_says_so,
                a_broken_image_under_a_hold_fails_and_rolls_back,
                a_rollback_under_a_hold_moves_only_what_had_moved,
                a_hold_respects_where_ordinals_start,
                a_hold_works_under_ordered_ready,
                a_restart_by_kubectl_waits_behind_the_hold,
                an_adopted_rolling_set_can_be_held,
                the_interval_spaces_pods_out_under_a_hold,
            }
            identity {
                a_new_identity_with_nothing_to_do_moves_no_pod,
                a_change_of_channel_starts_no_rollout,
                the_phase_describes_the_observed_generation,
                done_does_not_wait_for_current_revision,
            }
            claim {
                of_two_rollouts_of_one_set_one_is_refused_with_a_reason,
                the_second_takes_over_when_the_first_is_deleted,
                the_sets_name_defaults_to_the_rollouts,
                the_set_may_have_another_name,
            }
            discovery {
                services_without_consul_are_reported_and_gate_nothing,
                a_channel_without_a_token_is_reported,
                a_rollout_with_no_integration_gets_no_condition_about_them,
            }
            consul {
                a_pod_counts_once_it_passes_in_every_service_that_exists,
                a_missing_permission_holds_the_rollout,
                a_missing_service_is_reported_with_similar_names,
                a_service_that_lists_no_pod_blocks_before_the_first_eviction,
                a_rollback_does_not_wait_for_a_service_that_lists_no_pod,
                a_failure_names_the_service_and_its_check,
            }
            callback {
                each_result_is_called_back,
                a_failing_receiver_is_retried_and_delays_nothing,
            }
            slack {
                a_rollout_has_one_message_that_is_edited,
                an_annotated_rollout_reports_its_steps,
            }
            status {
                the_status_has_the_published_names,
                each_pod_has_a_row,
                pods_being_replaced_are_shown,
                the_status_has_the_documented_conditions,
                available_is_false_while_a_pod_is_missing,
                the_table_has_the_documented_columns,
                discovery_lists_the_resource_and_its_subresources,
                a_finished_rollout_makes_no_writes,
                done_waits_for_min_ready_seconds,
                each_phase_gets_one_event,
            }
            bad_input {
                an_unknown_field_is_refused_by_its_path,
                unknown_fields_are_kept_only_in_the_pod_spec,
                a_wrong_type_is_refused_by_field_and_type,
                containers_as_an_object_are_refused_as_no_list,
                an_impossible_value_is_refused_by_field_and_limit,
                an_incomplete_callback_is_refused,
                a_name_that_is_too_long_is_refused_with_the_limit,
                a_selector_that_misses_its_pods_is_refused,
                a_rollout_without_a_statefulset_is_refused,
                a_malformed_body_is_refused_and_leaves_nothing,
                a_missing_namespace_is_named,
                an_immutable_change_is_named_and_moves_nothing,
                a_template_that_the_server_refuses_is_named,
                a_set_in_another_namespace_is_never_made,
            }
            admission {
                a_second_owner_is_rejected,
                an_immutable_change_is_rejected_with_the_remedy,
                a_rollout_may_not_change_its_sets_name,
                another_namespace_is_rejected,
                a_rollout_that_will_block_gets_a_warning,
                a_rollout_that_will_be_slow_gets_a_warning,
                a_dry_run_is_validated_and_stores_nothing,
                a_direct_edit_is_warned_of_and_reverted_with_an_event,
                an_edit_that_stays_is_not_warned_of,
                deleting_a_half_done_rollout_is_warned_of,
            }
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
