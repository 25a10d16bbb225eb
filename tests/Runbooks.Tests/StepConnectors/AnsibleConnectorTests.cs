using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Policy;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepConnectors.Ansible;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Tests.StepConnectors;

/// <summary>Tests the validation of playbook steps and the files that are generated for Ansible.</summary>
public sealed class AnsibleConnectorTests
{
    private static readonly PlannedHost WebHost = new()
    {
        Name = "web-1",
        Address = "192.0.2.1",
        User = "deploy",
        KeyCredential = "cred-key",
        HostKeys = ["ssh-ed25519 AAAA"],
        BecomeCredential = "cred-sudo",
        Labels = ImmutableSortedDictionary<string, string>.Empty.Add("group", "web eu").Add("role", "front").Add("site", "fra-1").Add("http_port", "80{{ x }}")
            .Add("tls", "false").Add("workers", "8").Add("rack", "007"),
    };

    [Theory]
    [InlineData("site.yml --limit web-1", "Use hosts instead")]
    [InlineData("site.yml -i ../hosts", "'../hosts' is not an inventory")]
    [InlineData("site.yml -i web-1,", "To select hosts, use the hosts field")]
    [InlineData("site.yml -f 5", "rollout.at_once")]
    [InlineData("site.yml --become", "Use become instead")]
    [InlineData("site.yml -u root", "users and credentials of the inventory hosts")]
    [InlineData("site.yml --ssh-common-args x", "--ssh-common-args is not a supported option. Supported options: --tags")]
    [InlineData("../site.yml", "'../site.yml' is not a playbook")]
    [InlineData("/etc/site.yml", "is not a playbook")]
    [InlineData("site.yml --tags", "--tags needs a value")]
    [InlineData("--tags x", "name of a playbook")]
    [InlineData("site.yml -e x", "must be NAME=TEXT, a JSON object or @FILE")]
    [InlineData("site.yml -e {a", "not a valid JSON object")]
    [InlineData("site.yml -e @/etc/passwd", "not a file in the step's folder")]
    public void Parse_InvalidPlaybookCommand_ReturnsProblem(string command, string expectedText)
    {
        PlaybookCommandLine.Parse(command.Split(' '), out var problem).ShouldBeNull();
        problem.ShouldNotBeNull().ShouldContain(expectedText);
    }

    [Fact]
    public void CreateLaunch_HostileVariableValue_StaysLiteralString()
    {
        var connector = StepConnectorRegistry.FindByName("ansible")!;
        var values = new Dictionary<string, string>(StringComparer.Ordinal) { ["x"] = "\"}, b: {{ lookup('pipe', 'id') }} é😀" };
        var command = connector.SubstituteInputs(new StepCommand { Argv = ["site.yml", "-e", "a={{inputs.x}}", "-e", "{\"a\": [\"{{inputs.x}}\", 3]}"] }, values);

        var files = connector.CreateLaunch(CreateCall(command)).Files.Where(f => f.Name.StartsWith("variables", StringComparison.Ordinal))
            .Select(f => f.Text).ToList();

        var text = JsonSerializer.Deserialize<string>(files[0][(files[0].IndexOf("!unsafe", StringComparison.Ordinal) + 8)..^2]);
        text.ShouldBe(values["x"]);
        files[1].ShouldStartWith("{\"a\": [!unsafe ");
        files[1].ShouldEndWith(", 3]}\n");
    }

    [Fact]
    public void CreateLaunch_Inventory_HasLabelGroupsAndVariablesButNoPassword()
    {
        var launch = StepConnectorRegistry.FindByName("ansible")!.CreateLaunch(CreateCall(new StepCommand { Argv = ["site.yml"] }));

        var inventory = launch.Files.Single(f => f.Name == "inventory.yml").Text;
        inventory.ShouldContain("http_port: !unsafe \"80{{ x }}\"");
        inventory.ShouldContain(", rack: !unsafe \"007\", role: !unsafe \"front\", site: !unsafe \"fra-1\", tls: false, workers: 8}");
        inventory.ShouldContain("ansible_become_password: \"{{ lookup('file', '/run/cavra/credentials/cred-sudo') }}\"");
        foreach (var group in new[] { "web", "eu", "front", "site_fra_1" })
            inventory.ShouldContain($"    \"{group}\": {{hosts: {{\"web-1\": {{}}}}}}\n");
        launch.Network.ShouldBe(["192.0.2.1:22"]);
        launch.Files.Single(f => f.Name == "ssh_config").Text.ShouldContain("Host web-1 192.0.2.1\n");
    }

    /// <summary>In a rolling update, the step's hosts change with each wave. The host list that a template sees must stay the same.</summary>
    [Fact]
    public void CreateLaunch_Inventory_SortsTargetAndKnownHostsByName()
    {
        var call = CreateCall(new StepCommand { Argv = ["site.yml"] });
        var known = new[] { "web-0", "web-2" }.Select(name => new KnownHost(name, "192.0.2.9", call.Step.Hosts[0].Labels!)).ToImmutableArray();

        var inventory = StepConnectorRegistry.FindByName("ansible")!.CreateLaunch(call with { Step = call.Step with { Inventory = known } }).Files
            .Single(f => f.Name == "inventory.yml").Text;

        inventory.ShouldContain("\"front\": {hosts: {\"web-0\": {}, \"web-1\": {}, \"web-2\": {}}}");
    }

    [Theory]
    [InlineData("connector: ansible\n    hosts: all\n    command: [site.yml]", "requires the folder field")]
    [InlineData("folder: x\n    connector: http\n    command: [GET, \"https://a.example\"]", "does not support the folder field")]
    [InlineData("connector: ansible\n    folder: /etc\n    hosts: all\n    command: [site.yml]", "a path relative to the runbook")]
    [InlineData("connector: ansible\n    folder: x\n    command: [site.yml]", "requires the hosts field")]
    [InlineData("connector: ansible\n    folder: x\n    hosts: all\n    command: [site.yml, -e, a=1 b=2]", "a separate -e")]
    [InlineData("hosts: all\n    command: [ls]\n    id: a\n    outputs: [{name: b}]\n  - name: Y\n    connector: ansible\n    folder: x\n    hosts: all\n"
        + "    command: [site.yml, --tags, '{{steps.a.b}}']", "such as -e b={{steps.a.b}}")]
    public void Load_InvalidPlaybookStep_ReportsProblem(string step, string expectedText) =>
        RunbookLoader.Load($"runbook_id: rb-x\ntitle: X\nsteps:\n  - name: X\n    {step}\n").Problems.Select(p => p.Message)
            .ShouldContain(m => m.Contains(expectedText, StringComparison.Ordinal));

    [Fact]
    public void AttachStoredFolders_RunbookFolder_AppliesOnlyToPlaybookSteps()
    {
        var loaded = RunbookLoader.Load("""
            runbook_id: rb-x
            title: X
            hosts: all
            folder: playbooks
            steps:
              - {name: A, command: [uptime]}
              - {name: B, connector: ansible, command: [site.yml]}
            """);
        loaded.Problems.ShouldBeEmpty();
        StepFolder.GetUnstoredPaths(loaded.Runbook!).ShouldBe(["playbooks"]);

        var stored = new StepFolder("playbooks", 10, new string('a', 64));
        var withFolders = StepFolder.AttachStoredFolders(
            loaded.Runbook!, new Dictionary<string, StepFolder>(StringComparer.Ordinal) { ["playbooks"] = stored });

        withFolders.Steps[0].Folder.ShouldBeNull();
        var reloaded = RunbookLoader.LoadStored(CanonicalRunbookSerializer.ToJson(withFolders)).Runbook!;
        reloaded.Steps[1].Folder.ShouldBe(stored);
        RunbookLoader.GetFolderDigests(CanonicalRunbookSerializer.ToJson(withFolders)).ShouldBe([stored.Sha256!]);
    }

    [Fact]
    public void CreateLaunch_PerHostValues_BecomeHostVariables()
    {
        StepCommand CreateHostCommand(string used) => new() { Argv = ["site.yml", "-e", $"used={used}", "-e", $"{{\"deep\": [\"{used}\"]}}", "-e", "same=1"] };
        var call = CreateCall(CreateHostCommand("steps.disk.used")) with { Hosts = [WebHost, WebHost with { Name = "web-2" }], PerHostCommands = [CreateHostCommand("True"), CreateHostCommand("{{ x }}")] };

        var files = StepConnectorRegistry.FindByName("ansible")!.CreateLaunch(call).Files
            .Where(f => f.Name.StartsWith("variables", StringComparison.Ordinal)).Select(f => f.Text).ToList();

        files.ShouldBe(
        [
            "{cavra_of_hosts_0: {\"web-1\": {\"used\": !unsafe \"True\"}, \"web-2\": {\"used\": !unsafe \"{{ x }}\"}}, "
                + "\"used\": \"{{ cavra_of_hosts_0[inventory_hostname][\\\"used\\\"] | string }}\"}\n",
            "{cavra_of_hosts_1: {\"web-1\": {\"deep\": [!unsafe \"True\"]}, \"web-2\": {\"deep\": [!unsafe \"{{ x }}\"]}}, "
                + "\"deep\": \"{{ cavra_of_hosts_1[inventory_hostname][\\\"deep\\\"] }}\"}\n",
            "{\"same\": !unsafe \"1\"}\n",
        ]);
    }

    [Fact]
    public void CreateLaunch_OtherWaves_AreReachableUnlessTheyUseCertificates()
    {
        var call = CreateCall(new StepCommand { Argv = ["site.yml"] });
        var balancer = WebHost with { Name = "lb-1", Address = "192.0.2.2" };
        var database = WebHost with { Name = "db-1", Address = "192.0.2.3", Certificate = true };

        var launch = new AnsibleConnector().CreateLaunch(call with { Step = call.Step with { Hosts = [WebHost, balancer, database] } });

        launch.Network.ShouldBe(["192.0.2.1:22", "192.0.2.2:22"]);
        launch.Files.Single(f => f.Name == "other-waves").Text.ShouldBe(" db-1  192.0.2.3 ");
    }

    /// <summary>The output is in the format of ansible-core 2.19 and later.</summary>
    [Theory]
    [InlineData(false, StepOutcome.NotRun)]
    [InlineData(true, StepOutcome.Failed)]
    public void ClassifyFailure_ErrorWithOrigin_NamesThePositionAndTheMessage(bool hasStarted, StepOutcome outcome)
    {
        const string Output = """
            [WARNING]: Found variable using reserved name 'port'.
            Origin: /tmp/cavra-playbook/folder/vars.yml:1:1

            [ERROR]: conflicting action statements: ping, raw
            Origin: /tmp/cavra-playbook/folder/site.yml:3:7

            3     - name: Both
                    ^ column 7
            """;

        var failure = new AnsibleConnector().ClassifyFailure(
            CreateCall(new StepCommand { Argv = ["site.yml"] }), new ConnectorExitResult(4, true, null, Output) { HasHostStatus = hasStarted });

        failure.ShouldBe(new ConnectorFailure(outcome, StepReason.ExitCode, "site.yml:3:7: conflicting action statements: ping, raw"));
    }

    private static ConnectorCall CreateCall(StepCommand command) => new(
        new PlannedStep
        {
            Number = 1,
            Name = "x",
            Phase = StepPhase.Main,
            Command = command,
            SandboxProfile = "dev-flex",
            Digest = "",
            Connector = "ansible",
            Decision = new() { Verdict = Verdict.Allow, Reason = "", Revision = "" },
            Hosts = [WebHost],
            Files = [new InputFile(InputFile.StepFolderInputName, "x.tar", 1, new string('a', 64))],
        },
        command, null, "nonce")
    {
        Hosts = [WebHost],
    };
}
