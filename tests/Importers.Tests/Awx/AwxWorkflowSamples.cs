namespace Cavra.Actors.Importers.Tests.Awx;

/// <summary>Builds AWX exports that contain one workflow.</summary>
internal static class AwxWorkflowSamples
{
    public const string TemplateField = "\"unified_job_template\": {\"name\": \"T\", \"type\": \"job_template\"}";
    public const string Survey =
        "\"survey_spec\": {\"spec\": [{\"question_name\": \"Q\", \"variable\": \"v\", \"type\": \"text\", \"required\": true}]}";

    public static string BuildWorkflowExport(params string[] nodes) =>
        AwxExportSamples.BuildExport("\"survey_enabled\": true", Survey, BuildWorkflowJson(nodes));

    public static string BuildWorkflowJson(params string[] nodes) =>
        $"\"workflow_job_templates\": [{{\"name\": \"W\", \"related\": {{\"workflow_nodes\": [{string.Join(',', nodes)}]}}}}]";

    public static string BuildNodeJson(string id, string fields, string success = "", string failure = "", string approval = "null")
    {
        static string BuildNodeListJson(string id) => id.Length == 0 ? "[]" : $"[{{\"identifier\": \"{id}\", \"type\": \"workflow_job_template_node\"}}]";
        return $"{{\"identifier\": \"{id}\", {fields}, \"related\": {{\"success_nodes\": {BuildNodeListJson(success)}, \"failure_nodes\": {BuildNodeListJson(failure)}, "
            + $"\"always_nodes\": [], \"create_approval_template\": {approval}}}}}";
    }
}
