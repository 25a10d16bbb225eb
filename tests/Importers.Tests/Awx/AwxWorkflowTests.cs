using static Cavra.Actors.Importers.Tests.Awx.AwxWorkflowSamples;

namespace Cavra.Actors.Importers.Tests.Awx;

public sealed class AwxWorkflowTests
{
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
        folder.MissingParts.Single().Description.ShouldMention("rb-w ... syncs P");
    }

    [Fact]
    public void Import_BranchingWorkflow_IsReportedAndSkipped()
    {
        string[] firstNodes = [BuildNodeJson("a", TemplateField, success: "b", failure: "c"), BuildNodeJson("a", TemplateField, failure: "b"), BuildNodeJson("a", TemplateField, success: "a")];
        foreach (var firstNode in firstNodes)
        {
            var folder = AwxExportSamples.ImportExport(AwxExportSamples.BuildExport("", "", BuildWorkflowJson(firstNode, BuildNodeJson("b", TemplateField), BuildNodeJson("c", TemplateField))));

            folder.Files.ShouldNotContain(f => f.Name == "rb-w.yaml");
            folder.MissingParts.Single().Description.ShouldMention("workflow W ... branches");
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

    private static ImportedFolder ImportWorkflow(params string[] nodes) => AwxExportSamples.ImportExport(BuildWorkflowExport(nodes));
}
