using Cavra.Actors.Cli.Tests.StandIn;
using Cavra.Actors.Importers;

namespace Cavra.Actors.Cli.Tests.Runbooks.Import.Awx;

public sealed class AwxWorkflowTests
{
    private const string TemplateField = "\"unified_job_template\": {\"name\": \"T\", \"type\": \"job_template\"}";
    private const string Survey =
        "\"survey_spec\": {\"spec\": [{\"question_name\": \"Q\", \"variable\": \"v\", \"type\": \"text\", \"required\": true}]}";

    [Fact]
    public void Import_SequentialNodes_BecomeUseSteps()
    {
        var folder = ImportWorkflow(
            BuildNodeJson("last", TemplateField + ", \"extra_data\": {\"v\": \"b\"}"),
            BuildNodeJson("sync", "\"unified_job_template\": {\"name\": \"P\", \"type\": \"project\"}", success: "ask"),
            BuildNodeJson("ask", "\"unified_job_template\": null", success: "first",
                approval: "{\"name\": \"Go on?\", \"description\": \"Look first\", \"timeout\": 600}"),
            BuildNodeJson("first", TemplateField, success: "last"));

        folder.Files.Single(f => f.Name == "rb-w.yaml").Text.ShouldEndWith("""
            inputs:
              - name: v
                required: true
                description: Q

            steps:
              - name: "Go on?"
                ask: Look first
                timeout: "10m"

              - name: T
                use: rb-t
                with:
                  v: "{{inputs.v}}"

              - name: T
                use: rb-t
                with:
                  v: b

            """);
        folder.MissingParts.Single().Description.ShouldBe("rb-w: the workflow node that syncs P");
    }

    [Fact]
    public void Import_BranchingWorkflow_IsReportedAndSkipped()
    {
        string[] firstNodes = [BuildNodeJson("a", TemplateField, success: "b", failure: "c"), BuildNodeJson("a", TemplateField, failure: "b"), BuildNodeJson("a", TemplateField, success: "a")];
        foreach (var firstNode in firstNodes)
        {
            var folder = AwxExportSamples.ImportExport(AwxExportSamples.BuildExport("", "", BuildWorkflowJson(firstNode, BuildNodeJson("b", TemplateField), BuildNodeJson("c", TemplateField))));

            folder.Files.ShouldNotContain(f => f.Name == "rb-w.yaml");
            folder.MissingParts.Single().Description.ShouldBe("the workflow W, because it contains branches or is empty");
        }
    }

    /// <summary>
    /// This must work regardless of the order in the export, and even if a workflow has the same name as the template that it starts.
    /// </summary>
    [Fact]
    public void Import_NestedWorkflow_BecomesUseStep()
    {
        var outer = BuildWorkflowJson(BuildNodeJson("a", "\"unified_job_template\": {\"name\": \"T\", \"type\": \"workflow_job_template\"}"))[..^1];
        var inner = BuildWorkflowJson(BuildNodeJson("a", TemplateField)).Replace("\"name\": \"W\"", "\"name\": \"T\"")["\"workflow_job_templates\": [".Length..];

        var folder = AwxExportSamples.ImportExport(AwxExportSamples.BuildExport("", "", $"{outer}, {inner}"));

        folder.MissingParts.ShouldBeEmpty();
        folder.Files.Single(f => f.Name == "rb-t-2.yaml").Text.ShouldContain("use: rb-t\n");
        folder.Files.Single(f => f.Name == "rb-w.yaml").Text.ShouldContain("use: rb-t-2\n");
    }

    [Fact]
    public void Import_NodeWithOwnLimit_AddsOpenPoint()
    {
        var folder = ImportWorkflow(BuildNodeJson("a", TemplateField + ", \"limit\": \"web\", \"extra_data\": {\"v\": \"x\"}"));

        folder.MissingParts.Single(m => m.IsOpenPoint).Description.ShouldBe("rb-w: limit of the node T");
    }

    [Fact]
    public void Import_UnsupportedWorkflowFields_AreReported()
    {
        var workflow = BuildWorkflowJson(BuildNodeJson("a", TemplateField)).Replace("\"name\": \"W\"", "\"name\": \"W\", \"allow_simultaneous\": true, \"limit\": \"web\"");

        var folder = AwxExportSamples.ImportExport(AwxExportSamples.BuildExport("", "", workflow));

        folder.MissingParts.Select(m => (m.Description, m.IsOpenPoint)).ShouldBe([("rb-w: limit of the workflow W", true), ("rb-w: allow_simultaneous", false)]);
    }

    /// <summary>Validation looks for the used runbooks in the same directory as the workflow's runbook.</summary>
    [Fact]
    public async Task RunbookImport_Workflow_WritesValidRunbook()
    {
        using var cli = new CliTestHarness();
        cli.WriteFile("awx.json", AwxExportSamples.BuildExport("\"survey_enabled\": true", Survey, BuildWorkflowJson(BuildNodeJson("a", TemplateField))));

        (await cli.RunAsync("runbook", "import", "awx.json", "--out", "made")).ShouldBe(0, cli.Error);

        (await cli.RunAsync("runbook", "validate", "made/rb-w.yaml")).ShouldBe(0, cli.Out);
    }

    private static ImportedFolder ImportWorkflow(params string[] nodes) =>
        AwxExportSamples.ImportExport(AwxExportSamples.BuildExport("\"survey_enabled\": true", Survey, BuildWorkflowJson(nodes)));

    private static string BuildWorkflowJson(params string[] nodes) =>
        $"\"workflow_job_templates\": [{{\"name\": \"W\", \"related\": {{\"workflow_nodes\": [{string.Join(',', nodes)}]}}}}]";

    private static string BuildNodeJson(string id, string fields, string success = "", string failure = "", string approval = "null")
    {
        static string BuildNodeListJson(string id) => id.Length == 0 ? "[]" : $"[{{\"identifier\": \"{id}\", \"type\": \"workflow_job_template_node\"}}]";
        return $"{{\"identifier\": \"{id}\", {fields}, \"related\": {{\"success_nodes\": {BuildNodeListJson(success)}, \"failure_nodes\": {BuildNodeListJson(failure)}, "
            + $"\"always_nodes\": [], \"create_approval_template\": {approval}}}}}";
    }
}
