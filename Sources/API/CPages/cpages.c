// Every file of Sources/API/WebUI/Pages and Sources/API/WebUI/Widgets, and a table, embedded by #embed (C23, section 6.10.4) during
// compilation: this requires no step before the build and no unpacking, and a changed file causes a new compilation. A new file
// needs a new entry; a test compares those of pages.
#include "cpages.h"

#pragma clang diagnostic ignored "-Wc23-extensions"

static const unsigned char address_js[] = {
#embed "../WebUI/Pages/address.js"
};
static const unsigned char agents_html[] = {
#embed "../WebUI/Pages/agents.html"
};
static const unsigned char api_css[] = {
#embed "../WebUI/Pages/api.css"
};
static const unsigned char api_html[] = {
#embed "../WebUI/Pages/api.html"
};
static const unsigned char applications_html[] = {
#embed "../WebUI/Pages/applications.html"
};
static const unsigned char audit_html[] = {
#embed "../WebUI/Pages/audit.html"
};
static const unsigned char capacity_html[] = {
#embed "../WebUI/Pages/capacity.html"
};
static const unsigned char chart_js[] = {
#embed "../WebUI/Pages/chart.js"
};
static const unsigned char cluster_html[] = {
#embed "../WebUI/Pages/cluster.html"
};
static const unsigned char cluster_js[] = {
#embed "../WebUI/Pages/cluster.js"
};
static const unsigned char completion_js[] = {
#embed "../WebUI/Pages/completion.js"
};
static const unsigned char components_actions_js[] = {
#embed "../WebUI/Pages/components/actions.js"
};
static const unsigned char components_alert_form_js[] = {
#embed "../WebUI/Pages/components/alert-form.js"
};
static const unsigned char components_attack_banner_js[] = {
#embed "../WebUI/Pages/components/attack-banner.js"
};
static const unsigned char components_attack_origins_js[] = {
#embed "../WebUI/Pages/components/attack-origins.js"
};
static const unsigned char components_billed_ports_js[] = {
#embed "../WebUI/Pages/components/billed-ports.js"
};
static const unsigned char components_choice_js[] = {
#embed "../WebUI/Pages/components/choice.js"
};
static const unsigned char components_clipboard_js[] = {
#embed "../WebUI/Pages/components/clipboard.js"
};
static const unsigned char components_cluster_verdicts_js[] = {
#embed "../WebUI/Pages/components/cluster-verdicts.js"
};
static const unsigned char components_collector_notice_js[] = {
#embed "../WebUI/Pages/components/collector-notice.js"
};
static const unsigned char components_columns_js[] = {
#embed "../WebUI/Pages/components/columns.js"
};
static const unsigned char components_csv_js[] = {
#embed "../WebUI/Pages/components/csv.js"
};
static const unsigned char components_current_verdict_js[] = {
#embed "../WebUI/Pages/components/current-verdict.js"
};
static const unsigned char components_database_notice_js[] = {
#embed "../WebUI/Pages/components/database-notice.js"
};
static const unsigned char components_definition_editor_js[] = {
#embed "../WebUI/Pages/components/definition-editor.js"
};
static const unsigned char components_demo_tips_js[] = {
#embed "../WebUI/Pages/components/demo-tips.js"
};
static const unsigned char components_destination_form_js[] = {
#embed "../WebUI/Pages/components/destination-form.js"
};
static const unsigned char components_drop_reasons_js[] = {
#embed "../WebUI/Pages/components/drop-reasons.js"
};
static const unsigned char components_drop_tables_js[] = {
#embed "../WebUI/Pages/components/drop-tables.js"
};
static const unsigned char components_elements_js[] = {
#embed "../WebUI/Pages/components/elements.js"
};
static const unsigned char components_explanation_js[] = {
#embed "../WebUI/Pages/components/explanation.js"
};
static const unsigned char components_explorer_controls_js[] = {
#embed "../WebUI/Pages/components/explorer-controls.js"
};
static const unsigned char components_fabric_drawing_js[] = {
#embed "../WebUI/Pages/components/fabric-drawing.js"
};
static const unsigned char components_fabric_map_js[] = {
#embed "../WebUI/Pages/components/fabric-map.js"
};
static const unsigned char components_fabric_tiers_js[] = {
#embed "../WebUI/Pages/components/fabric-tiers.js"
};
static const unsigned char components_finding_list_js[] = {
#embed "../WebUI/Pages/components/finding-list.js"
};
static const unsigned char components_flow_directions_js[] = {
#embed "../WebUI/Pages/components/flow-directions.js"
};
static const unsigned char components_flow_panel_js[] = {
#embed "../WebUI/Pages/components/flow-panel.js"
};
static const unsigned char components_heat_map_js[] = {
#embed "../WebUI/Pages/components/heat-map.js"
};
static const unsigned char components_incident_actions_js[] = {
#embed "../WebUI/Pages/components/incident-actions.js"
};
static const unsigned char components_incident_table_js[] = {
#embed "../WebUI/Pages/components/incident-table.js"
};
static const unsigned char components_job_charts_js[] = {
#embed "../WebUI/Pages/components/job-charts.js"
};
static const unsigned char components_job_verdict_js[] = {
#embed "../WebUI/Pages/components/job-verdict.js"
};
static const unsigned char components_leader_notice_js[] = {
#embed "../WebUI/Pages/components/leader-notice.js"
};
static const unsigned char components_link_details_js[] = {
#embed "../WebUI/Pages/components/link-details.js"
};
static const unsigned char components_link_diagnosis_js[] = {
#embed "../WebUI/Pages/components/link-diagnosis.js"
};
static const unsigned char components_mentions_js[] = {
#embed "../WebUI/Pages/components/mentions.js"
};
static const unsigned char components_mute_form_js[] = {
#embed "../WebUI/Pages/components/mute-form.js"
};
static const unsigned char components_naming_forms_js[] = {
#embed "../WebUI/Pages/components/naming-forms.js"
};
static const unsigned char components_navigation_js[] = {
#embed "../WebUI/Pages/components/navigation.js"
};
static const unsigned char components_other_end_js[] = {
#embed "../WebUI/Pages/components/other-end.js"
};
static const unsigned char components_other_flows_js[] = {
#embed "../WebUI/Pages/components/other-flows.js"
};
static const unsigned char components_pager_js[] = {
#embed "../WebUI/Pages/components/pager.js"
};
static const unsigned char components_path_verdict_js[] = {
#embed "../WebUI/Pages/components/path-verdict.js"
};
static const unsigned char components_permissions_js[] = {
#embed "../WebUI/Pages/components/permissions.js"
};
static const unsigned char components_previous_period_js[] = {
#embed "../WebUI/Pages/components/previous-period.js"
};
static const unsigned char components_problem_parts_js[] = {
#embed "../WebUI/Pages/components/problem-parts.js"
};
static const unsigned char components_problem_table_js[] = {
#embed "../WebUI/Pages/components/problem-table.js"
};
static const unsigned char components_protection_form_js[] = {
#embed "../WebUI/Pages/components/protection-form.js"
};
static const unsigned char components_range_chart_js[] = {
#embed "../WebUI/Pages/components/range-chart.js"
};
static const unsigned char components_refresh_js[] = {
#embed "../WebUI/Pages/components/refresh.js"
};
static const unsigned char components_rename_dialog_js[] = {
#embed "../WebUI/Pages/components/rename-dialog.js"
};
static const unsigned char components_sankey_js[] = {
#embed "../WebUI/Pages/components/sankey.js"
};
static const unsigned char components_saved_views_js[] = {
#embed "../WebUI/Pages/components/saved-views.js"
};
static const unsigned char components_scope_selector_js[] = {
#embed "../WebUI/Pages/components/scope-selector.js"
};
static const unsigned char components_search_field_js[] = {
#embed "../WebUI/Pages/components/search-field.js"
};
static const unsigned char components_setup_panels_js[] = {
#embed "../WebUI/Pages/components/setup-panels.js"
};
static const unsigned char components_spans_js[] = {
#embed "../WebUI/Pages/components/spans.js"
};
static const unsigned char components_text_filter_js[] = {
#embed "../WebUI/Pages/components/text-filter.js"
};
static const unsigned char components_time_control_js[] = {
#embed "../WebUI/Pages/components/time-control.js"
};
static const unsigned char components_topology_editor_js[] = {
#embed "../WebUI/Pages/components/topology-editor.js"
};
static const unsigned char components_usage_details_js[] = {
#embed "../WebUI/Pages/components/usage-details.js"
};
static const unsigned char data_addresses_js[] = {
#embed "../WebUI/Pages/data/addresses.js"
};
static const unsigned char data_agents_js[] = {
#embed "../WebUI/Pages/data/agents.js"
};
static const unsigned char data_api_js[] = {
#embed "../WebUI/Pages/data/api.js"
};
static const unsigned char data_attack_locations_js[] = {
#embed "../WebUI/Pages/data/attack-locations.js"
};
static const unsigned char data_attacks_js[] = {
#embed "../WebUI/Pages/data/attacks.js"
};
static const unsigned char data_description_js[] = {
#embed "../WebUI/Pages/data/description.js"
};
static const unsigned char data_cached_counters_js[] = {
#embed "../WebUI/Pages/data/cached-counters.js"
};
static const unsigned char data_dimensions_js[] = {
#embed "../WebUI/Pages/data/dimensions.js"
};
static const unsigned char data_directions_js[] = {
#embed "../WebUI/Pages/data/directions.js"
};
static const unsigned char data_explorer_state_js[] = {
#embed "../WebUI/Pages/data/explorer-state.js"
};
static const unsigned char data_fabric_in_range_js[] = {
#embed "../WebUI/Pages/data/fabric-in-range.js"
};
static const unsigned char data_fabric_js[] = {
#embed "../WebUI/Pages/data/fabric.js"
};
static const unsigned char data_flow_language_js[] = {
#embed "../WebUI/Pages/data/flow-language.js"
};
static const unsigned char data_flows_js[] = {
#embed "../WebUI/Pages/data/flows.js"
};
static const unsigned char data_form_text_js[] = {
#embed "../WebUI/Pages/data/form-text.js"
};
static const unsigned char data_history_js[] = {
#embed "../WebUI/Pages/data/history.js"
};
static const unsigned char data_hosts_js[] = {
#embed "../WebUI/Pages/data/hosts.js"
};
static const unsigned char data_incidents_js[] = {
#embed "../WebUI/Pages/data/incidents.js"
};
static const unsigned char data_jobs_js[] = {
#embed "../WebUI/Pages/data/jobs.js"
};
static const unsigned char data_label_values_js[] = {
#embed "../WebUI/Pages/data/label-values.js"
};
static const unsigned char data_last_polls_js[] = {
#embed "../WebUI/Pages/data/last-polls.js"
};
static const unsigned char data_link_js[] = {
#embed "../WebUI/Pages/data/link.js"
};
static const unsigned char data_live_flows_js[] = {
#embed "../WebUI/Pages/data/live-flows.js"
};
static const unsigned char data_names_js[] = {
#embed "../WebUI/Pages/data/names.js"
};
static const unsigned char data_neighbors_js[] = {
#embed "../WebUI/Pages/data/neighbors.js"
};
static const unsigned char data_networks_js[] = {
#embed "../WebUI/Pages/data/networks.js"
};
static const unsigned char data_past_tense_js[] = {
#embed "../WebUI/Pages/data/past-tense.js"
};
static const unsigned char data_point_error_js[] = {
#embed "../WebUI/Pages/data/point-error.js"
};
static const unsigned char data_scope_js[] = {
#embed "../WebUI/Pages/data/scope.js"
};
static const unsigned char data_search_js[] = {
#embed "../WebUI/Pages/data/search.js"
};
static const unsigned char data_selections_js[] = {
#embed "../WebUI/Pages/data/selections.js"
};
static const unsigned char data_services_js[] = {
#embed "../WebUI/Pages/data/services.js"
};
static const unsigned char data_storage_js[] = {
#embed "../WebUI/Pages/data/storage.js"
};
static const unsigned char data_switch_commands_js[] = {
#embed "../WebUI/Pages/data/switch-commands.js"
};
static const unsigned char data_time_range_js[] = {
#embed "../WebUI/Pages/data/time-range.js"
};
static const unsigned char data_tunnels_js[] = {
#embed "../WebUI/Pages/data/tunnels.js"
};
static const unsigned char data_urls_js[] = {
#embed "../WebUI/Pages/data/urls.js"
};
static const unsigned char data_usage_js[] = {
#embed "../WebUI/Pages/data/usage.js"
};
static const unsigned char data_alert_url_js[] = {
#embed "../WebUI/Pages/data/alert-url.js"
};
static const unsigned char data_view_alerts_js[] = {
#embed "../WebUI/Pages/data/view-alerts.js"
};
static const unsigned char data_warnings_js[] = {
#embed "../WebUI/Pages/data/warnings.js"
};
static const unsigned char data_workloads_js[] = {
#embed "../WebUI/Pages/data/workloads.js"
};
static const unsigned char dom_js[] = {
#embed "../WebUI/Pages/dom.js"
};
static const unsigned char drops_html[] = {
#embed "../WebUI/Pages/drops.html"
};
static const unsigned char ecmp_html[] = {
#embed "../WebUI/Pages/ecmp.html"
};
static const unsigned char explorer_js[] = {
#embed "../WebUI/Pages/explorer.js"
};
static const unsigned char fabric_layout_js[] = {
#embed "../WebUI/Pages/fabric-layout.js"
};
static const unsigned char fabric_css[] = {
#embed "../WebUI/Pages/fabric.css"
};
static const unsigned char flows_html[] = {
#embed "../WebUI/Pages/flows.html"
};
static const unsigned char format_js[] = {
#embed "../WebUI/Pages/format.js"
};
static const unsigned char frame_js[] = {
#embed "../WebUI/Pages/frame.js"
};
static const unsigned char health_html[] = {
#embed "../WebUI/Pages/health.html"
};
static const unsigned char host_html[] = {
#embed "../WebUI/Pages/host.html"
};
static const unsigned char icon_svg[] = {
#embed "../WebUI/Pages/icon.svg"
};
static const unsigned char incident_html[] = {
#embed "../WebUI/Pages/incident.html"
};
static const unsigned char incidents_html[] = {
#embed "../WebUI/Pages/incidents.html"
};
static const unsigned char index_html[] = {
#embed "../WebUI/Pages/index.html"
};
static const unsigned char job_html[] = {
#embed "../WebUI/Pages/job.html"
};
static const unsigned char jobs_html[] = {
#embed "../WebUI/Pages/jobs.html"
};
static const unsigned char login_html[] = {
#embed "../WebUI/Pages/login.html"
};
static const unsigned char login_js[] = {
#embed "../WebUI/Pages/login.js"
};
static const unsigned char manual_css[] = {
#embed "../WebUI/Pages/manual.css"
};
static const unsigned char matrix_html[] = {
#embed "../WebUI/Pages/matrix.html"
};
static const unsigned char metrics_html[] = {
#embed "../WebUI/Pages/metrics.html"
};
static const unsigned char path_html[] = {
#embed "../WebUI/Pages/path.html"
};
static const unsigned char port_html[] = {
#embed "../WebUI/Pages/port.html"
};
static const unsigned char protection_html[] = {
#embed "../WebUI/Pages/protection.html"
};
static const unsigned char routing_html[] = {
#embed "../WebUI/Pages/routing.html"
};
static const unsigned char scale_js[] = {
#embed "../WebUI/Pages/scale.js"
};
static const unsigned char server_js[] = {
#embed "../WebUI/Pages/server.js"
};
static const unsigned char settings_css[] = {
#embed "../WebUI/Pages/settings.css"
};
static const unsigned char settings_html[] = {
#embed "../WebUI/Pages/settings.html"
};
static const unsigned char shard_map_js[] = {
#embed "../WebUI/Pages/shard-map.js"
};
static const unsigned char statement_css[] = {
#embed "../WebUI/Pages/statement.css"
};
static const unsigned char statement_html[] = {
#embed "../WebUI/Pages/statement.html"
};
static const unsigned char style_css[] = {
#embed "../WebUI/Pages/style.css"
};
static const unsigned char switch_html[] = {
#embed "../WebUI/Pages/switch.html"
};
static const unsigned char table_js[] = {
#embed "../WebUI/Pages/table.js"
};
static const unsigned char topology_css[] = {
#embed "../WebUI/Pages/topology.css"
};
static const unsigned char topology_html[] = {
#embed "../WebUI/Pages/topology.html"
};
static const unsigned char traffic_css[] = {
#embed "../WebUI/Pages/traffic.css"
};
static const unsigned char views_applications_js[] = {
#embed "../WebUI/Pages/views/applications.js"
};
static const unsigned char views_audit_js[] = {
#embed "../WebUI/Pages/views/audit.js"
};
static const unsigned char views_capacity_js[] = {
#embed "../WebUI/Pages/views/capacity.js"
};
static const unsigned char views_devices_js[] = {
#embed "../WebUI/Pages/views/devices.js"
};
static const unsigned char views_drops_js[] = {
#embed "../WebUI/Pages/views/drops.js"
};
static const unsigned char views_ecmp_js[] = {
#embed "../WebUI/Pages/views/ecmp.js"
};
static const unsigned char views_flows_js[] = {
#embed "../WebUI/Pages/views/flows.js"
};
static const unsigned char views_health_js[] = {
#embed "../WebUI/Pages/views/health.js"
};
static const unsigned char views_host_js[] = {
#embed "../WebUI/Pages/views/host.js"
};
static const unsigned char views_incident_js[] = {
#embed "../WebUI/Pages/views/incident.js"
};
static const unsigned char views_incidents_js[] = {
#embed "../WebUI/Pages/views/incidents.js"
};
static const unsigned char views_job_js[] = {
#embed "../WebUI/Pages/views/job.js"
};
static const unsigned char views_jobs_js[] = {
#embed "../WebUI/Pages/views/jobs.js"
};
static const unsigned char views_matrix_js[] = {
#embed "../WebUI/Pages/views/matrix.js"
};
static const unsigned char views_metrics_js[] = {
#embed "../WebUI/Pages/views/metrics.js"
};
static const unsigned char views_overview_js[] = {
#embed "../WebUI/Pages/views/overview.js"
};
static const unsigned char views_path_js[] = {
#embed "../WebUI/Pages/views/path.js"
};
static const unsigned char views_port_js[] = {
#embed "../WebUI/Pages/views/port.js"
};
static const unsigned char views_protection_js[] = {
#embed "../WebUI/Pages/views/protection.js"
};
static const unsigned char views_routing_js[] = {
#embed "../WebUI/Pages/views/routing.js"
};
static const unsigned char views_settings_js[] = {
#embed "../WebUI/Pages/views/settings.js"
};
static const unsigned char views_statement_js[] = {
#embed "../WebUI/Pages/views/statement.js"
};
static const unsigned char views_switch_js[] = {
#embed "../WebUI/Pages/views/switch.js"
};
static const unsigned char views_topology_js[] = {
#embed "../WebUI/Pages/views/topology.js"
};
static const unsigned char libraries_txt[] = {
#embed "../WebUI/libraries.txt"
};
static const unsigned char widgets_DataTables_images_details_close_png[] = {
#embed "../WebUI/Widgets/DataTables/images/details_close.png"
};
static const unsigned char widgets_DataTables_images_details_open_png[] = {
#embed "../WebUI/Widgets/DataTables/images/details_open.png"
};
static const unsigned char widgets_colours_css[] = {
#embed "../WebUI/Widgets/colours.css"
};
static const unsigned char widgets_flow_css[] = {
#embed "../WebUI/Widgets/flow.css"
};
static const unsigned char widgets_gauge_css[] = {
#embed "../WebUI/Widgets/gauge.css"
};
static const unsigned char widgets_heatmap_css[] = {
#embed "../WebUI/Widgets/heatmap.css"
};
static const unsigned char widgets_img_favicon_png[] = {
#embed "../WebUI/Widgets/img/favicon.png"
};
static const unsigned char widgets_img_inmon_svg[] = {
#embed "../WebUI/Widgets/img/inmon.svg"
};
static const unsigned char widgets_inmsf_main_css[] = {
#embed "../WebUI/Widgets/inmsf/main.css"
};
static const unsigned char widgets_jquery_flow_js[] = {
#embed "../WebUI/Widgets/jquery.flow.js"
};
static const unsigned char widgets_jquery_gauge_js[] = {
#embed "../WebUI/Widgets/jquery.gauge.js"
};
static const unsigned char widgets_jquery_heatmap_js[] = {
#embed "../WebUI/Widgets/jquery.heatmap.js"
};
static const unsigned char widgets_jquery_stripchart_js[] = {
#embed "../WebUI/Widgets/jquery.stripchart.js"
};
static const unsigned char widgets_jquery_sunburst_js[] = {
#embed "../WebUI/Widgets/jquery.sunburst.js"
};
static const unsigned char widgets_stripchart_css[] = {
#embed "../WebUI/Widgets/stripchart.css"
};
static const unsigned char widgets_stripchart_js[] = {
#embed "../WebUI/Widgets/stripchart.js"
};
static const unsigned char widgets_sunburst_css[] = {
#embed "../WebUI/Widgets/sunburst.css"
};

#define FILE_OF(name, bytes) {name, bytes, sizeof bytes}
static const struct cpages_file files[] = {
    FILE_OF("address.js", address_js),
    FILE_OF("agents.html", agents_html),
    FILE_OF("api.css", api_css),
    FILE_OF("api.html", api_html),
    FILE_OF("applications.html", applications_html),
    FILE_OF("audit.html", audit_html),
    FILE_OF("capacity.html", capacity_html),
    FILE_OF("chart.js", chart_js),
    FILE_OF("cluster.html", cluster_html),
    FILE_OF("cluster.js", cluster_js),
    FILE_OF("completion.js", completion_js),
    FILE_OF("components/actions.js", components_actions_js),
    FILE_OF("components/alert-form.js", components_alert_form_js),
    FILE_OF("components/attack-banner.js", components_attack_banner_js),
    FILE_OF("components/attack-origins.js", components_attack_origins_js),
    FILE_OF("components/billed-ports.js", components_billed_ports_js),
    FILE_OF("components/choice.js", components_choice_js),
    FILE_OF("components/clipboard.js", components_clipboard_js),
    FILE_OF("components/cluster-verdicts.js", components_cluster_verdicts_js),
    FILE_OF("components/collector-notice.js", components_collector_notice_js),
    FILE_OF("components/columns.js", components_columns_js),
    FILE_OF("components/csv.js", components_csv_js),
    FILE_OF("components/current-verdict.js", components_current_verdict_js),
    FILE_OF("components/database-notice.js", components_database_notice_js),
    FILE_OF("components/definition-editor.js", components_definition_editor_js),
    FILE_OF("components/demo-tips.js", components_demo_tips_js),
    FILE_OF("components/destination-form.js", components_destination_form_js),
    FILE_OF("components/drop-reasons.js", components_drop_reasons_js),
    FILE_OF("components/drop-tables.js", components_drop_tables_js),
    FILE_OF("components/elements.js", components_elements_js),
    FILE_OF("components/explanation.js", components_explanation_js),
    FILE_OF("components/explorer-controls.js", components_explorer_controls_js),
    FILE_OF("components/fabric-drawing.js", components_fabric_drawing_js),
    FILE_OF("components/fabric-map.js", components_fabric_map_js),
    FILE_OF("components/fabric-tiers.js", components_fabric_tiers_js),
    FILE_OF("components/finding-list.js", components_finding_list_js),
    FILE_OF("components/flow-directions.js", components_flow_directions_js),
    FILE_OF("components/flow-panel.js", components_flow_panel_js),
    FILE_OF("components/heat-map.js", components_heat_map_js),
    FILE_OF("components/incident-actions.js", components_incident_actions_js),
    FILE_OF("components/incident-table.js", components_incident_table_js),
    FILE_OF("components/job-charts.js", components_job_charts_js),
    FILE_OF("components/job-verdict.js", components_job_verdict_js),
    FILE_OF("components/leader-notice.js", components_leader_notice_js),
    FILE_OF("components/link-details.js", components_link_details_js),
    FILE_OF("components/link-diagnosis.js", components_link_diagnosis_js),
    FILE_OF("components/mentions.js", components_mentions_js),
    FILE_OF("components/mute-form.js", components_mute_form_js),
    FILE_OF("components/naming-forms.js", components_naming_forms_js),
    FILE_OF("components/navigation.js", components_navigation_js),
    FILE_OF("components/other-end.js", components_other_end_js),
    FILE_OF("components/other-flows.js", components_other_flows_js),
    FILE_OF("components/pager.js", components_pager_js),
    FILE_OF("components/path-verdict.js", components_path_verdict_js),
    FILE_OF("components/permissions.js", components_permissions_js),
    FILE_OF("components/previous-period.js", components_previous_period_js),
    FILE_OF("components/problem-parts.js", components_problem_parts_js),
    FILE_OF("components/problem-table.js", components_problem_table_js),
    FILE_OF("components/protection-form.js", components_protection_form_js),
    FILE_OF("components/range-chart.js", components_range_chart_js),
    FILE_OF("components/refresh.js", components_refresh_js),
    FILE_OF("components/rename-dialog.js", components_rename_dialog_js),
    FILE_OF("components/sankey.js", components_sankey_js),
    FILE_OF("components/saved-views.js", components_saved_views_js),
    FILE_OF("components/scope-selector.js", components_scope_selector_js),
    FILE_OF("components/search-field.js", components_search_field_js),
    FILE_OF("components/setup-panels.js", components_setup_panels_js),
    FILE_OF("components/spans.js", components_spans_js),
    FILE_OF("components/text-filter.js", components_text_filter_js),
    FILE_OF("components/time-control.js", components_time_control_js),
    FILE_OF("components/topology-editor.js", components_topology_editor_js),
    FILE_OF("components/usage-details.js", components_usage_details_js),
    FILE_OF("data/addresses.js", data_addresses_js),
    FILE_OF("data/agents.js", data_agents_js),
    FILE_OF("data/api.js", data_api_js),
    FILE_OF("data/attack-locations.js", data_attack_locations_js),
    FILE_OF("data/attacks.js", data_attacks_js),
    FILE_OF("data/cached-counters.js", data_cached_counters_js),
    FILE_OF("data/description.js", data_description_js),
    FILE_OF("data/dimensions.js", data_dimensions_js),
    FILE_OF("data/directions.js", data_directions_js),
    FILE_OF("data/explorer-state.js", data_explorer_state_js),
    FILE_OF("data/fabric-in-range.js", data_fabric_in_range_js),
    FILE_OF("data/fabric.js", data_fabric_js),
    FILE_OF("data/flow-language.js", data_flow_language_js),
    FILE_OF("data/flows.js", data_flows_js),
    FILE_OF("data/form-text.js", data_form_text_js),
    FILE_OF("data/history.js", data_history_js),
    FILE_OF("data/hosts.js", data_hosts_js),
    FILE_OF("data/incidents.js", data_incidents_js),
    FILE_OF("data/jobs.js", data_jobs_js),
    FILE_OF("data/label-values.js", data_label_values_js),
    FILE_OF("data/last-polls.js", data_last_polls_js),
    FILE_OF("data/link.js", data_link_js),
    FILE_OF("data/live-flows.js", data_live_flows_js),
    FILE_OF("data/names.js", data_names_js),
    FILE_OF("data/neighbors.js", data_neighbors_js),
    FILE_OF("data/networks.js", data_networks_js),
    FILE_OF("data/past-tense.js", data_past_tense_js),
    FILE_OF("data/point-error.js", data_point_error_js),
    FILE_OF("data/scope.js", data_scope_js),
    FILE_OF("data/search.js", data_search_js),
    FILE_OF("data/selections.js", data_selections_js),
    FILE_OF("data/services.js", data_services_js),
    FILE_OF("data/storage.js", data_storage_js),
    FILE_OF("data/switch-commands.js", data_switch_commands_js),
    FILE_OF("data/time-range.js", data_time_range_js),
    FILE_OF("data/tunnels.js", data_tunnels_js),
    FILE_OF("data/urls.js", data_urls_js),
    FILE_OF("data/usage.js", data_usage_js),
    FILE_OF("data/alert-url.js", data_alert_url_js),
    FILE_OF("data/view-alerts.js", data_view_alerts_js),
    FILE_OF("data/warnings.js", data_warnings_js),
    FILE_OF("data/workloads.js", data_workloads_js),
    FILE_OF("dom.js", dom_js),
    FILE_OF("drops.html", drops_html),
    FILE_OF("ecmp.html", ecmp_html),
    FILE_OF("explorer.js", explorer_js),
    FILE_OF("fabric-layout.js", fabric_layout_js),
    FILE_OF("fabric.css", fabric_css),
    FILE_OF("flows.html", flows_html),
    FILE_OF("format.js", format_js),
    FILE_OF("frame.js", frame_js),
    FILE_OF("health.html", health_html),
    FILE_OF("host.html", host_html),
    FILE_OF("icon.svg", icon_svg),
    FILE_OF("incident.html", incident_html),
    FILE_OF("incidents.html", incidents_html),
    FILE_OF("index.html", index_html),
    FILE_OF("job.html", job_html),
    FILE_OF("jobs.html", jobs_html),
    FILE_OF("login.html", login_html),
    FILE_OF("login.js", login_js),
    FILE_OF("manual.css", manual_css),
    FILE_OF("matrix.html", matrix_html),
    FILE_OF("metrics.html", metrics_html),
    FILE_OF("path.html", path_html),
    FILE_OF("port.html", port_html),
    FILE_OF("protection.html", protection_html),
    FILE_OF("routing.html", routing_html),
    FILE_OF("scale.js", scale_js),
    FILE_OF("server.js", server_js),
    FILE_OF("settings.css", settings_css),
    FILE_OF("settings.html", settings_html),
    FILE_OF("shard-map.js", shard_map_js),
    FILE_OF("statement.css", statement_css),
    FILE_OF("statement.html", statement_html),
    FILE_OF("style.css", style_css),
    FILE_OF("switch.html", switch_html),
    FILE_OF("table.js", table_js),
    FILE_OF("topology.css", topology_css),
    FILE_OF("topology.html", topology_html),
    FILE_OF("traffic.css", traffic_css),
    FILE_OF("views/applications.js", views_applications_js),
    FILE_OF("views/audit.js", views_audit_js),
    FILE_OF("views/capacity.js", views_capacity_js),
    FILE_OF("views/devices.js", views_devices_js),
    FILE_OF("views/drops.js", views_drops_js),
    FILE_OF("views/ecmp.js", views_ecmp_js),
    FILE_OF("views/flows.js", views_flows_js),
    FILE_OF("views/health.js", views_health_js),
    FILE_OF("views/host.js", views_host_js),
    FILE_OF("views/incident.js", views_incident_js),
    FILE_OF("views/incidents.js", views_incidents_js),
    FILE_OF("views/job.js", views_job_js),
    FILE_OF("views/jobs.js", views_jobs_js),
    FILE_OF("views/matrix.js", views_matrix_js),
    FILE_OF("views/metrics.js", views_metrics_js),
    FILE_OF("views/overview.js", views_overview_js),
    FILE_OF("views/path.js", views_path_js),
    FILE_OF("views/port.js", views_port_js),
    FILE_OF("views/protection.js", views_protection_js),
    FILE_OF("views/routing.js", views_routing_js),
    FILE_OF("views/settings.js", views_settings_js),
    FILE_OF("views/statement.js", views_statement_js),
    FILE_OF("views/switch.js", views_switch_js),
    FILE_OF("views/topology.js", views_topology_js),
    FILE_OF("libraries.txt", libraries_txt),
    FILE_OF("inc/DataTables/images/details_close.png", widgets_DataTables_images_details_close_png),
    FILE_OF("inc/DataTables/images/details_open.png", widgets_DataTables_images_details_open_png),
    FILE_OF("inc/colours.css", widgets_colours_css),
    FILE_OF("inc/flow.css", widgets_flow_css),
    FILE_OF("inc/gauge.css", widgets_gauge_css),
    FILE_OF("inc/heatmap.css", widgets_heatmap_css),
    FILE_OF("inc/img/favicon.png", widgets_img_favicon_png),
    FILE_OF("inc/img/inmon.svg", widgets_img_inmon_svg),
    FILE_OF("inc/inmsf/main.css", widgets_inmsf_main_css),
    FILE_OF("inc/jquery.flow.js", widgets_jquery_flow_js),
    FILE_OF("inc/jquery.gauge.js", widgets_jquery_gauge_js),
    FILE_OF("inc/jquery.heatmap.js", widgets_jquery_heatmap_js),
    FILE_OF("inc/jquery.stripchart.js", widgets_jquery_stripchart_js),
    FILE_OF("inc/jquery.sunburst.js", widgets_jquery_sunburst_js),
    FILE_OF("inc/stripchart.css", widgets_stripchart_css),
    FILE_OF("inc/stripchart.js", widgets_stripchart_js),
    FILE_OF("inc/sunburst.css", widgets_sunburst_css),
};

const struct cpages_file *cpages_file_at(size_t index) {
    return index < sizeof files / sizeof *files ? &files[index] : NULL;
}
