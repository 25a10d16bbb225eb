using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Runbooks.Import;

public sealed class RunbookImportCommandTests
{
    [Fact]
    public async Task RunbookImport_FullySupportedFile_WritesRunbook()
    {
        using var cli = new CliTestHarness();
        cli.WriteFile("site.yml", "- hosts: web\n  tasks: [{command: uptime}]\n");

        (await cli.RunAsync("runbook", "import", "site.yml", "--id", "rb-up", "--out", "up.yaml")).ShouldBe(0, cli.Error);

        cli.Out.ShouldBeEmpty();
        (await File.ReadAllTextAsync(Path.Combine(cli.Folder, "up.yaml"))).ShouldBe("""
            # Imported from the Ansible playbook site.yml.
            runbook_id: rb-up
            title: site
            hosts: group=web
            rollout: {stop_after: 100%}

            steps:
              - name: command uptime
                command: [uptime]

            """);
        (await cli.RunAsync("runbook", "import", "site.yml", "--out", "up.yaml")).ShouldBe(2);
    }

    [Fact]
    public async Task RunbookImport_UnsupportedParts_ListsThemAndExitsWith3()
    {
        using var cli = new CliTestHarness();
        cli.WriteFile("site.yml", "- hosts: web\n  roles: [common]\n");

        (await cli.RunAsync("runbook", "import", "site.yml")).ShouldBe(3);

        cli.Out.ShouldContain("TO DO: Role common");
        cli.Error.ShouldBe(
            "site.yml: to run this playbook unchanged instead of converting its tasks, import it with --connector ansible.\n"
            + "site.yml:2: not imported: the role common; hint: import the role's tasks and copy the steps here, "
                + "or run the playbook unchanged with connector: ansible\n"
            + "site.yml: 1 of the items listed above affects how the runbook runs. Fix each problem listed under open_points and delete its entry before you save the runbook.\n");
    }

    [Fact]
    public async Task RunbookImport_AnsibleConnector_RunsThePlaybookUnchangedWithPromptsAsInputs()
    {
        using var cli = new CliTestHarness();
        Directory.CreateDirectory(Path.Combine(cli.Folder, "ops", "playbooks"));
        cli.WriteFile("ops/ansible.cfg", "");
        cli.WriteFile("ops/playbooks/site.yml", """
            - {hosts: localhost, vars_prompt: [{name: release, prompt: Which release, private: false}]}
            - {hosts: db, roles: [database]}
            - {hosts: web, roles: [common]}
            """);

        (await cli.RunAsync("runbook", "import", "ops/playbooks/site.yml", "--connector", "ansible")).ShouldBe(0, cli.Error);

        cli.Out.ShouldBe("""
            # Runs the Ansible playbook site.yml unchanged.
            runbook_id: rb-site
            title: site
            inputs:
              - name: release
                required: true
                description: Which release
            hosts: "group=db|web"
            rollout: {at_once: 100%}

            steps:
              - name: Run site.yml
                connector: ansible
                folder: ops
                command: [playbooks/site.yml, "-e", "release={{inputs.release}}"]
                timeout: "1h"

            """);
        (await cli.RunAsync("runbook", "import", "ops/ansible.cfg", "--connector", "ansible")).ShouldBe(1, cli.Error);
    }

    [Fact]
    public async Task RunbookApply_UnresolvedOpenPoints_SavesNothing()
    {
        await using var api = await StandInApi.StartAsync();
        using var cli = new CliTestHarness(api);
        cli.WriteFile("site.yml", "- hosts: web\n  strategy: free\n  tasks: [{command: drain}, {command: restart}]\n");
        cli.WriteFile("good.yaml", "runbook_id: rb-good\ntitle: Good\nsteps:\n  - {name: A, command: [uptime]}\n");
        (await cli.RunAsync("runbook", "import", "site.yml", "--out", "site.yaml")).ShouldBe(3);

        (await cli.RunAsync("runbook", "apply", "good.yaml", "site.yaml")).ShouldBe(1);

        api.Requests.ShouldBeEmpty();
        cli.Error.ShouldMention("error: open_point ... nothing was saved");
        cli.Error.ShouldMention("site.yaml:6:5 ... strategy: free (site.yml:2)");
    }

    [Theory]
    [InlineData("", "import_format_unknown")]
    [InlineData("just words", "import_format_unknown")]
    [InlineData("runbook_id: rb-x\ntitle: X\n", "import_format_unknown")]
    [InlineData("<html><body/></html>", "import_format_unknown")]
    [InlineData("<joblist/>", "import_format_unknown")]
    [InlineData("<joblist><job>", "import_malformed")]
    [InlineData("<!DOCTYPE joblist [<!ENTITY a SYSTEM 'file:///etc/passwd'>]><joblist><job><name>&a;</name></job></joblist>", "import_malformed")]
    [InlineData("- hosts: [web\n  tasks: 1", "import_malformed")]
    [InlineData("- hosts: *web", "import_malformed")]
    public async Task RunbookImport_UnknownOrMalformedFile_PrintsErrorCode(string text, string code)
    {
        using var cli = new CliTestHarness();
        cli.WriteFile("x.txt", text);

        (await cli.RunAsync("runbook", "import", "x.txt")).ShouldBe(1);

        cli.Out.ShouldBeEmpty();
        cli.Error.ShouldStartWith($"cavra: error: {code}: x.txt");
    }

    [Fact]
    public async Task RunbookImport_Xml_UsesDeclaredEncoding()
    {
        using var cli = new CliTestHarness();
        const string job = "<joblist><job><name>Übung für Ōsaka</name><sequence><command><exec>echo é</exec></command></sequence><nodefilters><filter>web-1</filter></nodefilters></job></joblist>";
        string BuildXml(string encoding) => $"<?xml version=\"1.0\" encoding=\"{encoding}\"?>{job}";
        await File.WriteAllBytesAsync(Path.Combine(cli.Folder, "windows.xml"), Encoding.Latin1.GetBytes(BuildXml("windows-1252").Replace('Ō', 'O')));
        await File.WriteAllBytesAsync(Path.Combine(cli.Folder, "plain.xml"), Encoding.UTF8.GetBytes(BuildXml("UTF-8")));
        await File.WriteAllBytesAsync(Path.Combine(cli.Folder, "wrong.xml"), Encoding.UTF8.GetBytes(BuildXml("us-ascii")));
        await File.WriteAllBytesAsync(Path.Combine(cli.Folder, "unknown.xml"), Encoding.UTF8.GetBytes(BuildXml("klingon")));

        foreach (var file in new[] { "windows.xml", "plain.xml" })
        {
            (await cli.RunAsync("runbook", "import", file, "--out", file + ".yaml")).ShouldBe(0, cli.Error);
            var text = await File.ReadAllTextAsync(Path.Combine(cli.Folder, file + ".yaml"));
            text.ShouldContain("runbook_id: rb-ubung-fur-osaka");
            text.ShouldContain("command: \"echo é\"");
        }

        (await cli.RunAsync("runbook", "import", "wrong.xml")).ShouldBe(2);
        (await cli.RunAsync("runbook", "import", "unknown.xml")).ShouldBe(2);
        cli.Error.ShouldMention("encoding us-ascii ... not valid");
        cli.Error.ShouldMention("encoding klingon ... not valid");
    }

    [Fact]
    public async Task RunbookImport_OversizedFileMissingFileOrInvalidId_Fails()
    {
        using var cli = new CliTestHarness();
        cli.WriteFile("large.yml", new string('#', (8 << 20) + 1));
        cli.WriteFile("good.yml", "- hosts: web\n  tasks: [{command: uptime}]\n");

        (await cli.RunAsync("runbook", "import", "large.yml")).ShouldBe(1);
        (await cli.RunAsync("runbook", "import", "absent.yml")).ShouldBe(2);
        (await cli.RunAsync("runbook", "import", "good.yml", "--id", "x y")).ShouldBe(2);

        cli.Error.ShouldContain("import_too_large");
        cli.Error.ShouldContain("cannot read absent.yml");
        cli.Out.ShouldBeEmpty();
    }
}
