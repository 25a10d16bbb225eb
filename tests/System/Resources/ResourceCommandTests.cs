using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.Sessions;

namespace Cavra.Actors.SystemTests.Resources;

/// <summary>Tests the CLI's <c>edit</c> commands and runbook queries against a real server.</summary>
[Collection(DefaultInstallationCollection.Name)]
public sealed class ResourceCommandTests(DefaultInstallationFixture fixture)
{
    private const string HostKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEB";

    private const string Runbook = """
        runbook_id: rb-edited
        title: Touch certificates
        tags: [edited]
        environments: [dev, staging]
        inputs: [{name: a, default: x}, {name: b, default: y}]
        steps:
          - {name: One, critical: true, command: [touch, "{{inputs.a}}"]}
          - {name: Two, critical: true, command: [touch, "{{inputs.b}}"]}
        """;

    private static readonly string[] ComputedFields = ["outlook", "version", "updated_at", "next", "anchor", "state"];

    [Fact]
    public async Task HostEdit_NamedFields_KeepsTheRest()
    {
        await RunAsync("host add edit-1 --address 127.0.0.1 --port 2422 --user deploy --env dev --certificate -l role=web -l site=fra --host-key", HostKey);

        await AssertEditAsync("host", "edit-1", "-l tier=1", """{"labels":{"role":"web","site":"fra","tier":"1"}}""");
        await AssertEditAsync("host", "edit-1", "--remove-label site --unset port --certificate false",
            """{"labels":{"role":"web","tier":"1"},"port":22,"certificate":false}""");
        await Task.WhenAll(Enumerable.Range(1, 4).Select(n => RunAsync($"host edit edit-1 -l parallel{n}=yes")));
        (await ShowAsync("host", "edit-1"))["labels"]!.AsObject().Count.ShouldBe(6);
        await RunAsync("host update edit-1 --address 127.0.0.1 --user deploy --env dev");
        (await ShowAsync("host", "edit-1"))["labels"]!.AsObject().ShouldBeEmpty();
        await RunAsync("host remove edit-1");
        (await TryRunAsync("host edit edit-1 --port 1")).Output.ShouldContain("there is no host named edit-1");
    }

    [Fact]
    public async Task AccountEdit_NamedFields_KeepsItsLimits()
    {
        await RunAsync("account add edit-1 --kind agent --owner olga --role viewer --runbook rb-a --env dev --starts-per-day 3 --expires-in 1d");

        await AssertEditAsync("account", "edit-1", "--team sre --starts-per-host 2", """{"team":"sre","starts_per_host_per_day":2}""");
        await AssertEditAsync("account", "edit-1", "--unset expires-in --runbook rb-b", """{"expires_at":null,"runbooks":["rb-b"]}""");
    }

    [Fact]
    public async Task ScheduleEdit_NamedFields_KeepsTheRest()
    {
        await fixture.Client.PutRunbookAsync("rb-edited", Runbook);
        await RunAsync("schedule add edit-1 --runbook rb-edited --env dev --every 24h --zone Europe/Berlin --quiet sun -i a=one -i b=two --reason why");

        await AssertEditAsync("schedule", "edit-1", "-i a=three", """{"inputs":{"a":"three","b":"two"}}""");
        await AssertEditAsync("schedule", "edit-1", "--cron @yearly --remove-input b --env staging",
            """{"cron":"@yearly","every":null,"inputs":{"a":"three"},"environment_profile":"staging-standard"}""");
        await RunAsync("schedule remove edit-1");
    }

    [Fact]
    public async Task HookEdit_RuleOption_KeepsOtherConditions()
    {
        await fixture.Client.PutRunbookAsync("rb-edited", Runbook);
        await RunAsync("hook add edit-1 --kind grafana --ticket INC-1 --runbook rb-edited --profile dev-flex --when /a=1 --when /b=2 --when /c=3 -i a=one");
        var rules = (await ShowAsync("hook", "edit-1"))["rules"]!;
        rules[0]!["when"]!.AsArray().RemoveAt(1);
        rules[0]!["when"]![1]!["equals"] = "4";
        rules[0]!["on_resolved"] = "cancel";

        await AssertEditAsync("hook", "edit-1", "--remove-when /b --when /c=4 --cancel-on-resolved", $$"""{"rules":{{rules.ToJsonString()}}}""");

        (await TryRunAsync("hook edit edit-1 --rule other --ticket INC-2")).Output.ShouldContain("one of: default");
    }

    [Fact]
    public async Task KubeEdit_NewKubeconfig_KeepsLimits()
    {
        await RunAsync("kube add edit-1 --env dev --worker-account --namespace shop --impersonate -l tier=1");
        var kubeconfig = Path.Combine(fixture.MarkerDirectory, "edit-kubeconfig");
        await File.WriteAllTextAsync(kubeconfig, """
            current-context: a
            contexts: [{name: a, context: {cluster: a, user: a, namespace: other}}]
            clusters: [{name: a, cluster: {server: "https://127.0.0.1:1"}}]
            users: [{name: a, user: {token: token-of-the-test}}]
            """);

        await AssertEditAsync("kube", "edit-1", $"--kubeconfig {kubeconfig}",
            """{"server":"https://127.0.0.1:1","credential":"kube-cluster-edit-1","worker_account":false}""");
        await AssertEditAsync("kube", "edit-1", "--namespace shop,web --impersonate false", """{"namespaces":["shop","web"],"impersonate":false}""");
        await AssertEditAsync("kube", "edit-1", "--worker-account", """{"server":"https://kubernetes.default.svc","credential":null,"worker_account":true}""");

        (await RunAsync("credential list")).ShouldNotContain("kube-cluster-edit-1");
    }

    [Fact]
    public async Task SourceEdit_NamedFields_KeepsTheRest()
    {
        // Both commands report that the repository is unreachable after they have saved it.
        await TryRunAsync("source add edit-1 --git https://127.0.0.1:1/a.git --ref stable --path ops --policy policy.yaml");
        var expected = await ShowAsync("source", "edit-1");
        expected["every_seconds"] = 3600;

        await TryRunAsync("source edit edit-1 --every 1h");

        (await ShowAsync("source", "edit-1")).ToJsonString().ShouldBe(expected.ToJsonString());
        await RunAsync("source remove edit-1");
    }

    [Fact]
    public async Task RunbookList_SearchAndTag_FilterRunbooks()
    {
        await fixture.Client.PutRunbookAsync("rb-edited", Runbook);

        (await RunAsync("runbook ls --search certificates --tag edited")).ShouldContain("rb-edited");
        (await RunAsync("runbook ls --search zebra --tag edited")).ShouldContain("no matching runbooks");
        (await RunAsync("runbook ls --tag edited --tag other")).ShouldContain("no matching runbooks");
    }

    [Fact]
    public async Task RunPreview_ModeOnce_CountsOneApproval()
    {
        await fixture.Client.PutRunbookAsync("rb-edited", Runbook);

        var output = await RunAsync("run preview rb-edited --mode once");

        output.ShouldContain("one approval covers 2 steps");
        output.ShouldContain("approval mode once");
    }

    private async Task AssertEditAsync(string noun, string name, string options, string changes)
    {
        var expected = await ShowAsync(noun, name);
        foreach (var (field, value) in JsonNode.Parse(changes)!.AsObject()) expected[field] = value?.DeepClone();

        await RunAsync($"{noun} edit {name} {options}");

        (await ShowAsync(noun, name)).ToJsonString().ShouldBe(expected.ToJsonString());
    }

    private async Task<JsonObject> ShowAsync(string noun, string name)
    {
        var resource = JsonNode.Parse((await TryRunAsync($"{noun} show {name} -o json")).Output)!.AsObject();
        foreach (var field in ComputedFields) resource.Remove(field);
        return resource;
    }

    private Task<string> RunAsync(string command, params string[] arguments) =>
        SystemTestCliRunner.RunSuccessfulCommandAsync(fixture.Processes, fixture.MarkerDirectory, [.. command.Split(' '), .. arguments]);

    private Task<(int Code, string Output)> TryRunAsync(string command) =>
        SystemTestCliRunner.RunCommandAsync(fixture.Processes, fixture.MarkerDirectory, command.Split(' '));
}
