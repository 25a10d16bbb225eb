using Cavra.Actors.Cli.Tests.StandIn;
using Cavra.Actors.Importers;

namespace Cavra.Actors.Cli.Tests.Runbooks.Import.Awx;

public sealed class AwxWorkflowTests
{
    private const string Template = "\"unified_job_template\": {\"name\": \"T\", \"type\": \"job_template\"}";
    private const string Survey =
        "\"survey_spec\": {\"spec\": [{\"question_name\": \"Q\", \"variable\": \"v\", \"type\": \"text\", \"required\": true}]}";

    [Fact]
    public void Nodes_OneBehindTheOther_UseTheirRunbooks()
    {
        var made = Import(
            Node("last", Template + ", \"extra_data\": {\"v\": \"b\"}"),
            Node("sync", "\"unified_job_template\": {\"name\": \"P\", \"type\": \"project\"}", success: "ask"),
            Node("ask", "\"unified_job_template\": null", success: "first",
                approval: "{\"name\": \"Go on?\", \"description\": \"Look first\", \"timeout\": 600}"),
            Node("first", Template, success: "last"));

        made.Files.Single(f => f.Name == "rb-w.yaml").Text.ShouldEndWith("""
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
        made.MissingParts.Single().Description.ShouldBe("rb-w: the workflow node that syncs P");
    }

    [Fact]
    public void Nodes_ThatBranch_AreLeftToAPerson()
    {
        string[] firsts = [Node("a", Template, success: "b", failure: "c"), Node("a", Template, failure: "b"), Node("a", Template, success: "a")];
        foreach (var first in firsts)
        {
            var made = AwxSample.Import(AwxSample.Export("", "", Workflow(first, Node("b", Template), Node("c", Template))));

            made.Files.ShouldNotContain(f => f.Name == "rb-w.yaml");
            made.MissingParts.Single().Description.ShouldBe("the workflow W, because it contains branches or is empty");
        }
    }

    /// <summary>
    /// This must work regardless of the order in the export, and even if a workflow has the same name as the template that it starts.
    /// </summary>
    [Fact]
    public void Workflow_InAnother_IsUsedLikeATemplate()
    {
        var outer = Workflow(Node("a", "\"unified_job_template\": {\"name\": \"T\", \"type\": \"workflow_job_template\"}"))[..^1];
        var inner = Workflow(Node("a", Template)).Replace("\"name\": \"W\"", "\"name\": \"T\"")["\"workflow_job_templates\": [".Length..];

        var made = AwxSample.Import(AwxSample.Export("", "", $"{outer}, {inner}"));

        made.MissingParts.ShouldBeEmpty();
        made.Files.Single(f => f.Name == "rb-t-2.yaml").Text.ShouldContain("use: rb-t\n");
        made.Files.Single(f => f.Name == "rb-w.yaml").Text.ShouldContain("use: rb-t-2\n");
    }

    [Fact]
    public void Node_WithALimitOfItsOwn_IsAnOpenPoint()
    {
        var made = Import(Node("a", Template + ", \"limit\": \"web\", \"extra_data\": {\"v\": \"x\"}"));

        made.MissingParts.Single(m => m.IsOpenPoint).Description.ShouldBe("rb-w: limit of the node T");
    }

    [Fact]
    public void Fields_OfAWorkflowWithoutCounterpart_AreNamed()
    {
        var workflow = Workflow(Node("a", Template)).Replace("\"name\": \"W\"", "\"name\": \"W\", \"allow_simultaneous\": true, \"limit\": \"web\"");

        var made = AwxSample.Import(AwxSample.Export("", "", workflow));

        made.MissingParts.Select(m => (m.Description, m.IsOpenPoint)).ShouldBe([("rb-w: limit of the workflow W", true), ("rb-w: allow_simultaneous", false)]);
    }

    /// <summary>Validation looks for the used runbooks in the same directory as the workflow's runbook.</summary>
    [Fact]
    public async Task Runbook_OfAWorkflow_IsGoodBesideTheOthers()
    {
        using var cli = new CliRun();
        cli.File("awx.json", AwxSample.Export("\"survey_enabled\": true", Survey, Workflow(Node("a", Template))));

        (await cli.RunAsync("runbook", "import", "awx.json", "--out", "made")).ShouldBe(0, cli.Error);

        (await cli.RunAsync("runbook", "validate", "made/rb-w.yaml")).ShouldBe(0, cli.Out);
    }

    private static ImportedFolder Import(params string[] nodes) =>
        AwxSample.Import(AwxSample.Export("\"survey_enabled\": true", Survey, Workflow(nodes)));

    private static string Workflow(params string[] nodes) =>
        $"\"workflow_job_templates\": [{{\"name\": \"W\", \"related\": {{\"workflow_nodes\": [{string.Join(',', nodes)}]}}}}]";

    private static string Node(string id, string fields, string success = "", string failure = "", string approval = "null")
    {
        static string List(string id) => id.Length == 0 ? "[]" : $"[{{\"identifier\": \"{id}\", \"type\": \"workflow_job_template_node\"}}]";
        return $"{{\"identifier\": \"{id}\", {fields}, \"related\": {{\"success_nodes\": {List(success)}, \"failure_nodes\": {List(failure)}, "
            + $"\"always_nodes\": [], \"create_approval_template\": {approval}}}}}";
    }
}
