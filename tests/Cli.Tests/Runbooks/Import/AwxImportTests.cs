using Cavra.Actors.Cli.Tests.StandIn;
using Cavra.Actors.Importers.Tests.Awx;

namespace Cavra.Actors.Cli.Tests.Runbooks.Import;

public sealed class AwxImportTests
{
    [Fact]
    public async Task RunbookImport_AwxExport_WritesValidRunbooks()
    {
        using var cli = new CliTestHarness();
        cli.WriteFile("awx.json", AwxExportSamples.ShopExport);

        (await cli.RunAsync("runbook", "import", "awx.json", "--out", "shop")).ShouldBe(3);

        cli.Out.ShouldStartWith("3 files written to shop. Next, run these commands in that directory:\n  git clone ");
        cli.Error.ShouldMention("awx.json:117 ... rb-deploy-shop ... secret db_pass ... printf 'db_pass: |-\\n  %s\\n'");
        (await cli.RunAsync("runbook", "validate", "shop/rb-deploy-shop.yaml")).ShouldBe(0, cli.Out);
        (await cli.RunAsync("runbook", "import", "awx.json", "--out", "shop")).ShouldBe(2);
        cli.Error.ShouldContain("rb-deploy-shop.yaml: the file already exists");
    }

    [Theory]
    [InlineData("Specify a directory with --out FOLDER")]
    [InlineData("--id cannot be used with an AWX export", "--id", "rb-x", "--out", "x")]
    public async Task RunbookImport_AwxExportWithInvalidOptions_ExitsWith2(string message, params string[] options)
    {
        using var cli = new CliTestHarness();
        cli.WriteFile("awx.json", AwxExportSamples.ShopExport);

        (await cli.RunAsync(["runbook", "import", "awx.json", .. options])).ShouldBe(2);

        cli.Error.ShouldContain(message);
        cli.Out.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("{\"inventory\": [], \"job_templates\": []}", "import_empty: x.json: the export has no job templates")]
    [InlineData("{\"inventory\": []}", "import_empty")]
    [InlineData("inventory: []\nprojects: []\n", "import_empty")]
    [InlineData("{\"job_templates\": [\n{\"name\": \"T\", \"password\": nunter2}]}", "import_malformed: x.json:2: the JSON is invalid")]
    [InlineData("{\"job_templates\": [", "import_malformed")]
    [InlineData("job_templates:\n- {name: T, password: \"hunter2\n", "import_malformed")]
    [InlineData("{\"count\": 1, \"results\": []}", "import_format_unknown")]
    [InlineData("{}", "import_format_unknown")]
    public async Task RunbookImport_InvalidAwxExport_PrintsErrorCode(string text, string code)
    {
        using var cli = new CliTestHarness();
        cli.WriteFile("x.json", text);

        (await cli.RunAsync("runbook", "import", "x.json", "--out", "x")).ShouldBe(1);

        cli.Error.ShouldStartWith("cavra: error: " + code);
        cli.Error.ShouldNotContain("unter2");
        Directory.Exists(Path.Combine(cli.Folder, "x")).ShouldBeFalse();
    }

    /// <summary>Validation looks for the used runbooks in the same directory as the workflow's runbook.</summary>
    [Fact]
    public async Task RunbookImport_Workflow_WritesValidRunbook()
    {
        using var cli = new CliTestHarness();
        cli.WriteFile("awx.json", AwxWorkflowSamples.BuildWorkflowExport(AwxWorkflowSamples.BuildNodeJson("a", AwxWorkflowSamples.TemplateField)));

        (await cli.RunAsync("runbook", "import", "awx.json", "--out", "made")).ShouldBe(0, cli.Error);

        (await cli.RunAsync("runbook", "validate", "made/rb-w.yaml")).ShouldBe(0, cli.Out);
    }
}
