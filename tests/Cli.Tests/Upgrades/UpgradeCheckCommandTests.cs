using Cavra.Actors.Cli.Tests.StandIn;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Operations;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Cli.Tests.Upgrades;

public sealed class UpgradeCheckCommandTests
{
    private const string Preview = "/api/v1/executions/preview";
    private const string Empty = """{"items":[]}""";
    private const string Shipped = """{"kept":"shipped","revision":"old"}""";
    private const string Restart = "command: [systemctl, restart, nginx], rollback: {command: ['true']}";
    private const string HiddenDelete = "command: 'd=/etc; rm -rf \"$d\"', shell: true, rollback: {command: ['true']}";
    private const string Playbook = "connector: ansible, folder: play, hosts: role=web, command: [site.yml], rollback: {command: [site.yml]}";
    private const string Tasks = "- hosts: all\n  tasks:\n    - command: /bin/true\n";

    [Theory]
    [InlineData(Restart, "1 of approver", null, "")]
    [InlineData(Restart, "1 of approver", "quorum_unsatisfiable", "")]
    [InlineData(Restart, "2 of approver", null, "approval_changed")]
    [InlineData(Restart, null, "policy_denied", "newly_allowed")]
    [InlineData(HiddenDelete, "2 of approver", null, "newly_denied")]
    [InlineData(HiddenDelete, null, "policy_denied", "")]
    public async Task Check_Runbook_IsListedOnlyIfItsDecisionDiffers(string step, string? oldQuorum, string? oldProblem, string expected)
    {
        await using var api = await StartAsync(Store(step), FormatPreview(oldQuorum, oldProblem));
        using var cli = new CliTestHarness(api);

        (await CheckAsync(cli)).ShouldBe(expected);

        api.Requests.ShouldAllBe(request => request.Method == "GET" || request.Path == Preview);
    }

    [Theory]
    [InlineData("[curl, 'http://app/health']", null, "", "")]
    [InlineData("[curl, 'http://app/cache/flush']", null, "approval_changed", "(flush)")]
    [InlineData("[nginx, -t, -c, /etc/nginx/new.conf]", null, "approval_changed", "nginx")]
    [InlineData("[ps, -auxwwe]", null, "approval_changed", "")]
    [InlineData("[tcpdump, -v, -c, '5']", null, "approval_changed", "")]
    [InlineData("[docker, image, inspect, app]", null, "approval_changed", "")]
    [InlineData("[appctl, migrate], rollback: {command: ['true']}", "1 of approver", "approval_changed", "2 of approver")]
    [InlineData("[chown, -R, app, /srv/], irreversible: true", "1 of approver", "newly_denied", "destructive.root")]
    [InlineData("[lxc, exec, db, dropdb, shop], irreversible: true", "2 of approver", "newly_denied", "sql.dropdb")]
    public async Task Check_TeamPreset_ListsWhatCorrectedRulesTreatDifferently(string command, string? oldQuorum, string expected, string cause)
    {
        await using var api = await StartAsync(
            Store($"hosts: web-1, command: {command}"), FormatPreview(oldQuorum), format: 8, policy: """{"kept":"accepted","data":"preset: team"}""");
        using var cli = new CliTestHarness(api);

        (await CheckAsync(cli)).ShouldBe(expected);

        cli.Out.ShouldContain(cause);
    }

    [Theory]
    [InlineData("", "default_shell")]
    [InlineData(@"#!/bin/sh\\n", "")]
    public async Task Check_ScriptOfAnEarlierRelease_IsListedUnlessItsSourceNamesAShell(string shebang, string expected)
    {
        const string Script = "systemctl restart nginx; true";
        var stored = Store($"command: '{Script}', rollback: {{command: ['true']}}")
            .Replace(@"#!/usr/bin/env bash\nset -eu # ad hoc command\n", "", StringComparison.Ordinal)
            .Insert(1, $$""" "content_type":"application/yaml","source":"steps: [{command: \"{{shebang}}{{Script}}\"}]", """);
        await using var api = await StartAsync(stored, FormatPreview("1 of approver"));
        using var cli = new CliTestHarness(api);

        (await CheckAsync(cli)).ShouldBe(expected);
    }

    [Fact]
    public async Task Check_OwnPolicy_IsUsedInsteadOfTheDefault()
    {
        var text = PolicyData.Default.Text.Replace(
            "\nrules:\n", "\nrules:\n  - {id: own.rule, effect: deny, reason: Never., programs: [systemctl]}\n", StringComparison.Ordinal);
        await using var api = await StartAsync(
            Store(Restart), FormatPreview(null, "policy_denied"), policy: $$"""{"kept":"accepted","data":"{{JsonEncodedText.Encode(text)}}"}""");
        using var cli = new CliTestHarness(api);

        (await CheckAsync(cli)).ShouldBe("");
    }

    [Theory]
    [InlineData("dba", "requirement_inherited")]
    [InlineData("sre", "")]
    public async Task Check_UsedRunbook_IsListedOnlyIfItHasARequirement(string owner, string expected)
    {
        var text = PolicyData.Default.Text + "\nrequirements: [{id: dba, when: \"runbook.owner == 'dba'\", approval: 1 of dba}]\n";
        var stored = Store(Restart).Replace("\"steps\":", "\"uses\":[{\"runbook_id\":\"rb-b\",\"version\":2}],\"steps\":", StringComparison.Ordinal);
        await using var api = await StartAsync(
            stored, FormatPreview("1 of approver"), policy: $$"""{"kept":"accepted","data":"{{JsonEncodedText.Encode(text)}}"}""");
        api.AddResponse("GET /api/v1/on-call", Empty).AddResponse("GET /api/v1/runbooks/rb-b?version=2", $$"""{"runbook":{"owner":"{{owner}}"} }""");
        using var cli = new CliTestHarness(api);

        (await CheckAsync(cli)).ShouldBe(expected);
    }

    [Fact]
    public async Task Check_UnreadablePolicy_IsReported()
    {
        await using var api = await StartAsync(Store(Restart), FormatPreview(null), policy: """{"kept":"file","data":"["}""");
        using var cli = new CliTestHarness(api);

        (await CheckAsync(cli)).ShouldBe("invalid");
    }

    [Fact]
    public async Task Check_RequiredInput_IsPreviewedWithValueThatFits()
    {
        var stored = Store("command: [ls, '{{inputs.path}}']", "inputs: [{name: path, required: true, pattern: '/[a-z/]+'}]");
        await using var api = await StartAsync(stored, FormatPreview("1 of approver"));
        using var cli = new CliTestHarness(api);

        (await CheckAsync(cli)).ShouldBe("");

        JsonElement.Parse(api.Requests.First(request => request.Path == Preview).Body)
            .GetProperty("inputs").GetProperty("path").GetString().ShouldBe("/srv/example");
    }

    [Theory]
    [InlineData(Restart, "awaiting_approval", "1 of approver", "")]
    [InlineData(Restart, "awaiting_approval", "2 of approver", "")]
    [InlineData(Restart, "pending", "automatic", "approval_changed")]
    [InlineData(HiddenDelete, "awaiting_approval", "2 of approver", "newly_denied")]
    [InlineData(HiddenDelete, "succeeded", "2 of approver", "")]
    public async Task Check_WaitingRun_IsListedOnlyIfRemainingStepIsStricter(string step, string state, string approval, string expected)
    {
        await using var api = await StartAsync(Store(step), preview: null);
        AddWaitingRun(api, FormatRun(FormatStep(1, "Work", state, approval)));
        using var cli = new CliTestHarness(api);

        (await CheckAsync(cli)).ShouldBe(expected);
    }

    [Theory]
    [InlineData("boolean", "typed_variables")]
    [InlineData("string", "")]
    public async Task Check_AfterUpgrade_ListsPlaybookThatLastRanWithUntypedInputs(string type, string expected)
    {
        var step = Playbook.Replace("[site.yml]", "[site.yml, -e, 'drain={{inputs.drain}}']", StringComparison.Ordinal);
        var inputs = $"inputs: [{{name: drain, type: {type}, default: {(type == "string" ? "all" : "true")}}}]";
        var stored = Store(step, inputs, new("play", 1, new string('a', 64)));
        await using var api = await StartAsync(stored, FormatPreview(null, "hosts_invalid"), format: FormatLevel.Newest);
        var run = FormatRun("""
            {"step_number":1,"name":"Work","approval_policy":"2 of approver","command":["ansible-playbook","site.yml","-e","drain=true"]}
            """);
        api.AddResponse("GET /api/v1/executions?limit=1&state=completed&runbook_id=rb-a", $$"""{"items":[{{run}}]}""");
        using var cli = new CliTestHarness(api);

        (await CheckAsync(cli)).ShouldBe(expected);
    }

    [Fact]
    public async Task Check_AfterUpgrade_ComparesWithLastCompletedRun()
    {
        await using var api = await StartAsync(Store(HiddenDelete), FormatPreview(null, "policy_denied"), format: FormatLevel.Newest);
        api.AddResponse("GET /api/v1/executions?limit=1&state=completed&runbook_id=rb-a",
            $$"""{"items":[{{FormatRun(FormatStep(1, "Work", "succeeded", "2 of approver"))}}]}""");
        using var cli = new CliTestHarness(api);

        (await CheckAsync(cli)).ShouldBe("newly_denied");

        cli.Out.ShouldContain("Unlike in run 7");
    }

    [Theory]
    [InlineData("", "", false, "")]
    [InlineData("", "      run_once: true\n", false, "run_once")]
    [InlineData("", "    - debug: {var: \"hostvars['web-1'].a\"}\n", false, "shared_data")]
    [InlineData("", "    - debug: {var: \"hostvars[inventory_hostname].a\"}\n", false, "")]
    [InlineData("", "      run_once: true\n", true, "playbook_in_waves")]
    [InlineData(", rollout: {at_once: 100%}", "      run_once: true\n", false, "")]
    [InlineData(", rollout: {at_once: 100%}", "", true, "")]
    public async Task Check_Playbook_IsReadOnlyFromIdenticalCopy(string rollout, string lines, bool isCopyEdited, string expected)
    {
        using var source = new CliTestHarness();
        var folder = Path.GetDirectoryName(source.WriteFile("play/site.yml", Tasks + lines))!;
        using var archive = FolderArchive.Create(folder, source.Folder, InputFile.MaxBytes, InputFile.MaxBytes);
        var stored = Store(Playbook + rollout, folder: new("play", archive.Size, archive.Sha256));
        await using var api = await StartAsync(stored, FormatPreview("1 of approver"));
        using var cli = new CliTestHarness(api);
        cli.WriteFile("ops/play/site.yml", isCopyEdited ? Tasks + "# edited\n" : Tasks + lines);

        (await CheckAsync(cli)).ShouldBe(expected);
    }

    [Theory]
    [InlineData("appctl migrate", "copy", "")]
    [InlineData("rm -r /srv/exports", "copy", "script_restricted")]
    [InlineData("rm -r /srv/exports", "last run", "script_restricted")]
    [InlineData("rm -r /srv/exports", "waiting run", "approval_changed")]
    [InlineData("rm -r /srv/exports", "nowhere", "unchecked")]
    [InlineData("rm -r /srv/exports", "upgraded server", "script_restricted")]
    public async Task Check_FolderScript_IsReadFromWhereItIsKnown(string script, string source, string expected)
    {
        using var original = new CliTestHarness();
        var folder = Path.GetDirectoryName(original.WriteFile("ops/job.sh", script))!;
        using var archive = FolderArchive.Create(folder, original.Folder, InputFile.MaxBytes, InputFile.MaxBytes);
        const string Step = "hosts: web-1, folder: ops, command: [sh, job.sh], rollback: {command: [touch, /srv/undone]}";
        var stored = Store(Step, folder: new("ops", archive.Size, archive.Sha256));
        await using var api = await StartAsync(
            source == "upgraded server" ? """{"script_warnings":["In job.sh: two approvals."],""" + stored[1..] : stored,
            source == "waiting run" ? null : FormatPreview("1 of approver"),
            format: source == "upgraded server" ? FormatLevel.Newest : FormatLevel.Newest - 1,
            policy: """{"kept":"accepted","data":"preset: team"}""");
        var run = FormatRun($$"""{"step_number":1,"name":"Work","approval_policy":"1 of approver","files":[{"sha256":"{{archive.Sha256}}"}]}""");
        api.AddResponse("GET /api/v1/executions/7/events", $$"""{"events":[{"payload":{"scripts":[{"path":"job.sh","step_numbers":[1],"text":"{{script}}"}]} }]}""");
        if (source == "waiting run")
            AddWaitingRun(api, run);
        if (source == "last run")
            api.AddResponse("GET /api/v1/executions/7", run).AddResponse("GET /api/v1/executions?limit=1&state=completed&runbook_id=rb-a", $$"""{"items":[{{run}}]}""");
        using var cli = new CliTestHarness(api);
        cli.WriteFile("runbooks/ops/job.sh", source == "copy" ? script : "# another file");

        (await CheckAsync(cli)).ShouldBe(expected);
    }

    [Theory]
    [InlineData("poweron", "")]
    [InlineData("delete", "approval_changed")]
    public async Task Check_CloudStep_IsListedOnlyIfItsNameSavedAnApprover(string verb, string expected)
    {
        var stored = Store($"target: cloud/hetzner, command: [hcloud, server, {verb}, get-api], rollback: {{command: [hcloud, server, poweron, a]}}");
        await using var api = await StartAsync(
            stored, FormatPreview("1 of approver"), format: FormatLevel.Newest - 1, policy: """{"kept":"accepted","data":"preset: team"}""");
        using var cli = new CliTestHarness(api);

        (await CheckAsync(cli)).ShouldBe(expected, cli.Out);
    }

    [Theory]
    [InlineData("", "{}", "input_needed schedule_lacks_input")]
    [InlineData("", """{"suffix":"a"}""", "input_needed")]
    [InlineData(", required: false", "{}", "")]
    public async Task Check_ChangeUsesInputWithoutDefault_ListsTheRunbookAndItsSchedules(string declaration, string scheduled, string expected)
    {
        const string Step = "command: [touch, '/srv/a{{inputs.suffix}}'], rollback: {command: ['true']}";
        var inputs = $"inputs: [{{name: suffix{declaration}}}]";
        var stored = $$"""{"source":"{{inputs}}\nsteps: [{{{Step}}}]",{{Store(Step, inputs)[1..]}}""";
        await using var api = await StartAsync(
            stored, FormatPreview("1 of approver"), schedules: $$"""{"items":[{"name":"nightly","runbook_id":"rb-a","inputs":{{scheduled}} }]}""");
        using var cli = new CliTestHarness(api);

        (await CheckAsync(cli)).ShouldBe(expected, cli.Out);
    }

    private static async Task<string> CheckAsync(CliTestHarness cli)
    {
        (await cli.RunAsync("upgrade", "check", "-o", "json")).ShouldBe(0, cli.Error);
        return string.Join(' ', JsonElement.Parse(cli.Out).GetProperty("findings").EnumerateArray()
            .Select(finding => finding.GetProperty("code").GetString()));
    }

    private static string Store(string step, string inputs = "", StepFolder? folder = null)
    {
        var loaded = RunbookLoader.Load($"runbook_id: rb-a\ntitle: A\nenvironments: [prod]\n{inputs}\nsteps: [{{name: Work, {step}}}]");
        loaded.Problems.ShouldBeEmpty();
        var runbook = folder is null
            ? loaded.Runbook!
            : StepFolder.AttachStoredFolders(loaded.Runbook!, new Dictionary<string, StepFolder>(StringComparer.Ordinal) { [folder.Path] = folder });
        return $$"""{"runbook_id":"rb-a","digest":"d","runbook":{{CanonicalRunbookSerializer.ToJson(runbook)}} }""";
    }

    private static string FormatPreview(string? quorum, string? problem = null) => $$"""
        {"environment_profile":"prod-standard","problems":[{{(problem is null ? "" : $$"""{"code":"{{problem}}"}""")}}],
         "steps":[{"step_number":1,"name":"Work","command":["ansible-playbook","site.yml"],"gate":{"quorum":"{{quorum}}"} }]}
        """;

    private static string FormatStep(int number, string name, string state, string approval) =>
        $$"""{"step_number":{{number}},"name":"{{name}}","state":"{{state}}","approval_policy":"{{approval}}"}""";

    private static string FormatRun(string steps) => $$"""
        {"session_id":7,"runbook_id":"rb-a","runbook_version":1,"runbook_digest":"d","environment_profile":"prod-standard",
         "validation_mode":"per_step","steps":[{{steps}}] }
        """;

    private static string FormatHost(string name) => $$"""
        {"name":"{{name}}","address":"192.0.2.1","user":"ops","certificate":true,"environment":"prod","host_keys":["ssh-ed25519 AAAA"],
         "labels":{"role":"web"} }
        """;

    private static void AddWaitingRun(StandInApi api, string run) => api.AddResponse("GET /api/v1/executions/7", run)
        .AddResponse("GET /api/v1/executions?limit=200&steps=false&state=waiting_for_approval", """{"items":[{"session_id":7}]}""");

    /// <param name="preview">The server's preview of the runbook, or null to leave the runbook out of the list.</param>
    private static async Task<StandInApi> StartAsync(
        string stored, string? preview, int format = 7, string policy = Shipped, string schedules = Empty) =>
        (await StandInApi.StartAsync())
            .AddResponse("GET /api/v1/policy", policy)
            .AddResponse("GET /api/v1/cluster", $$"""{"format":{{format}},"newest":{{format}} }""")
            .AddResponse("GET /api/v1/me", """{"subject":"admin","roles":["admin"],"source":"person"}""")
            .AddResponse("GET /api/v1/hosts", $$"""{"items":[{{FormatHost("web-1")}},{{FormatHost("web-2")}}]}""")
            .AddResponse("GET /api/v1/databases", """{"items":[]}""")
            .AddResponse("GET /api/v1/kube-clusters", """{"items":[{"name":"main","environment":"prod","server":"https://192.0.2.1"}]}""")
            .AddResponse("GET /api/v1/clouds", """{"items":[{"name":"hetzner","environment":"prod","programs":["hcloud"],"write_credential":"key"}]}""")
            .AddResponse("GET /api/v1/schedules", schedules)
            .AddResponse("GET /api/v1/executions", Empty)
            .AddResponse("GET /api/v1/policy/proposals", Empty)
            .AddResponse("GET /api/v1/runbooks", preview is null ? Empty : """{"items":[{"runbook_id":"rb-a"}]}""")
            .AddResponse("GET /api/v1/runbooks/rb-a", stored)
            .AddResponse("POST " + Preview, preview ?? "");
}
