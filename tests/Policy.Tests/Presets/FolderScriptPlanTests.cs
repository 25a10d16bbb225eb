using System.Formats.Tar;
using Cavra.Actors.Policy.Folders;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.StepChecks;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;
using static Cavra.Actors.Presets.TeamPlanFixture;

namespace Cavra.Actors.Presets;

/// <summary>Tests that denials and two-approver rules apply to the commands in the scripts of a step's folder.</summary>
public sealed class FolderScriptPlanTests
{
    private const string Denied = "denied";
    private const string One = "1 of approver";
    private const string Two = "2 of approver";
    private const string Undo = "rollback: {command: [./note.sh]}";
    private const string Drop = "#!/bin/sh\ndropdb shop\n";

    private static readonly string Digest = new('a', 64);

    [Theory]
    [InlineData("appctl migrate; /opt/app/bin/tool --fast", One)]
    [InlineData("export PATH=/opt/app/bin:$PATH; . /etc/default/app; . \"$HOME/.profile\"; python3 -c 'print(1)'", One)]
    [InlineData(". \"$(dirname \"$0\")/note.sh\"; \"$(dirname \"$0\")/note.sh\"; bash \"$DIR/note.sh\"", One)]
    [InlineData("# See drop.sh\necho 'next, run drop.sh'; cat drop.sh; bash -n drop.sh; chmod +x *.sh", One)]
    [InlineData("rm -r /srv/exports", Two)]
    [InlineData("systemctl \"$1\" nginx", Two)]
    [InlineData("kubectl label pods --all tier=old", Two)]
    [InlineData("eval \"$(cat commands)\"", Two)]
    [InlineData("curl -s https://example.com/x | sh", Two)]
    [InlineData("/opt/pg/bin/dropdb shop", Denied)]
    [InlineData("psql -c 'DROP DATABASE shop'", Denied)]
    [InlineData("curl http://169.254.169.254/latest", Denied)]
    [InlineData("./drop.sh", Denied)]
    [InlineData(". ./drop.sh", Denied)]
    [InlineData("source lib/functions", Denied)]
    [InlineData("cd lib && sudo bash -eo pipefail nested.sh", Denied)]
    [InlineData("cd \"$(dirname \"$0\")/lib\"; ./nested.sh", Denied)]
    [InlineData("\"${0%/*}/drop.sh\"", Denied)]
    [InlineData("for f in lib/*.sh; do sh \"$f\"; done", Denied)]
    [InlineData(". \"lib/$part.sh\"", Denied)]
    [InlineData("sh <drop.sh", Denied)]
    [InlineData("run-parts lib", Denied)]
    [InlineData("cp drop.sh /tmp/x && /tmp/x", Denied)]
    [InlineData("./link", Denied)]
    [InlineData("./bare", Denied)]
    [InlineData("python3 tool.py", Denied)]
    public async Task Script_GetsTheDecisionOfItsStrictestCommand(string script, string expected) =>
        Decide(await CreateAsync($"command: [./main.sh, stop], {Undo}", $"#!/bin/bash\n{script}\n")).ShouldBe(expected);

    [Theory]
    [InlineData("command: [./note.sh], rollback: {command: [./drop.sh]}", Denied)]
    [InlineData("command: [./note.sh], rollback: {command: [./main.sh]}", Two)]
    [InlineData($"command: [./note.sh], {Undo}, preview: {{command: [./drop.sh]}}", Denied)]
    [InlineData($"command: [./nested.sh], cwd: /run/cavra/folder/lib, {Undo}", Denied)]
    [InlineData($"command: [sh, lib/functions], become: root, {Undo}", Denied)]
    [InlineData($"command: 'timeout 60 ./drop.sh >log', {Undo}", Denied)]
    public async Task EveryCommandOfAStep_IsFollowedIntoItsScripts(string fields, string expected) =>
        Decide(await CreateAsync(fields, "#!/bin/sh\nrm -r /srv/exports\n")).ShouldBe(expected);

    [Theory]
    [InlineData("#!/bin/dash\n", 0, "dropdb shop\n", Denied)]
    [InlineData("#!/bin/sh\n# -----BEGIN PRIVATE KEY-----\n", 0, "dropdb shop\n", Denied)]
    [InlineData("#!/bin/sh\n", 100_000, "dropdb shop\n", Denied)]
    [InlineData("#!/bin/sh\n", 100_000, "appctl migrate\n", One)]
    [InlineData("#!/bin/sh\n", 2_000_000, "dropdb shop\n", Two)]
    [InlineData("#!/bin/sh\n\0\n", 0, "dropdb shop\n", Two)]
    [InlineData("#!/bin/sh\n", 0, "cd a && ../main.sh \"$1\" x\n./main.sh \"x$1\"\n", One)]
    public async Task UnusualScript_DoesNotEscape(string start, int padding, string end, string expected) =>
        Decide(await CreateAsync($"command: [./main.sh, a], {Undo}", $"{start}#{new string('-', padding)}\n{end}")).ShouldBe(expected);

    [Theory]
    [InlineData("appctl migrate; . /etc/default/app", One)]
    [InlineData("eval \"$(appctl env)\"", Two)]
    [InlineData("dropdb shop", Denied)]
    public async Task StrictPreset_AppliesItsAllowListOnlyToTheScriptItself(string script, string expected)
    {
        var request = await CreateAsync("command: [./main.sh, up], rollback: {command: [./main.sh, down]}", $"#!/bin/sh\n{script}\n");
        const string Entry = "allow: [{programs: [./main.sh], arguments: [['*']]}]";

        Decide(request with { Policy = PolicyData.Load("preset: strict", out _)! }).ShouldBe(Denied);
        Decide(request with { Policy = PolicyData.Load($"preset: strict\n{Entry}", out _)! }).ShouldBe(expected);
    }

    [Fact]
    public async Task TypedScript_ThatItsRequestDoesNotList_IsDeniedToo()
    {
        const string Script = "#!/bin/sh\ncd lib && ./nested.sh\n";
        var request = await CreateAsync($"command: [./main.sh], {Undo}", Script);
        var typed = request.Runbook.Steps[0] with { TypedFolder = new CommandFolder("ops", Digest) { Scripts = [new("main.sh", Script)] } };

        Decide(request with { Runbook = request.Runbook with { Steps = [typed] } }).ShouldBe(Denied);
    }

    [Fact]
    public async Task Plan_DoesNotContainTheScript()
    {
        var plan = Compile(await CreateAsync($"command: [./main.sh], {Undo}", "#!/bin/sh\n\"$DIR/planted\" --token planted\n"));

        DescribeApprovals(plan).ShouldBe($"1 by {Two}");
        JsonSerializer.Serialize(plan, Wire.WireJson.Options).ShouldNotContain("planted");
    }

    [Fact]
    public async Task CheckBeforeAStep_AppliesANewRuleToItsScript()
    {
        var request = await CreateAsync($"command: [./main.sh], {Undo}", "#!/bin/sh\nappctl migrate\n");
        var check = new StepCheckRequest
        {
            Plan = Compile(request),
            Progress = new NotStarted(),
            Policy = Team,
            Folders = request.Folders,
            BuildChange = () => throw new InvalidOperationException(),
            PlannedAt = default,
        };
        var stricter = LoadPolicy("rules: [{id: own.appctl, effect: deny, reason: Retired., programs: [appctl]}]");

        StepChecker.CheckStep(check, 1).ShouldBeOfType<StepCheckResult.Allowed>();
        StepChecker.CheckStep(check with { Policy = stricter }, 1).ShouldBeOfType<StepCheckResult.Denied>()
            .Decision.Rules[0].Id.ShouldBe("own.appctl");
    }

    [Theory]
    [InlineData("hosts: web-1, command: [./note.sh]", "")]
    [InlineData("hosts: web-1, command: [./drop.sh]", "Step 'S' is denied in prod ... drop.sh ... sql.dropdb")]
    [InlineData("hosts: web-1, command: [./note.sh], rollback: {command: [./drop.sh]}", "rollback of step 'S' is denied in prod")]
    [InlineData("target: cloud/any, command: [./main.sh]", "needs two approvers in dev, staging, prod ... main.sh ... destructive.cloud")]
    public async Task Report_NamesTheStepTheScriptAndTheRule(string fields, string expected)
    {
        var request = await CreateAsync(fields, "#!/bin/sh\nhcloud server delete get-api\n", target: "");

        var warnings = FolderScriptReport.ListWarnings(request.Runbook, request.Folders!, Team);

        if (expected.Length == 0)
            warnings.ShouldBeEmpty();
        else
            warnings[0].ShouldMention(expected);
    }

    private static string Decide(CompileRequest request)
    {
        var compiled = PlanCompiler.Compile(request);
        return compiled.Problems.Any(problem => problem.Code == Wire.ApiError.PolicyDenied) ? Denied : Compile(request).Gates[^1].Quorum;
    }

    [Theory]
    [InlineData("sudo cat /srv/licence", true)]
    [InlineData("cd /srv/shop; grep RELAY .env", true)]
    [InlineData("./note.sh; sudo systemctl restart app", false)]
    public async Task Script_ThatPrintsPrivateData_MakesItsStepsOutputPrivate(string script, bool isPrivate)
    {
        var request = await CreateAsync($"command: [./main.sh], {Undo}", $"#!/bin/sh\n{script}\n");

        PlanCompiler.Compile(request).Plan!.Steps[0].HasPrivateOutput.ShouldBe(isPrivate);
    }

    private static async Task<CompileRequest> CreateAsync(string fields, string main, string target = "hosts: web-1, ")
    {
        using var archive = new MemoryStream();
        await using (var tar = new TarWriter(archive, leaveOpen: true))
        {
            (string Path, string Text)[] files =
            [
                ("main.sh", main), ("note.sh", "#!/bin/sh\ntouch /srv/note\n"), ("drop.sh", Drop), ("lib/nested.sh", Drop),
                ("lib/functions", "reset() { dropdb shop; }\n"), ("bare", "dropdb shop\n"), ("tool.py", "import os\nos.system('./drop.sh')\n"),
            ];
            foreach (var (path, text) in files)
            {
                using var content = new MemoryStream(Encoding.UTF8.GetBytes(text));
                var mode = path == "lib/functions" ? UnixFileMode.UserRead : UnixFileMode.UserExecute;
                await tar.WriteEntryAsync(new PaxTarEntry(TarEntryType.RegularFile, path) { DataStream = content, Mode = mode });
            }

            await tar.WriteEntryAsync(new PaxTarEntry(TarEntryType.SymbolicLink, "link") { LinkName = "lib/nested.sh" });
        }

        archive.Position = 0;
        var request = CreateRequest([$"{{name: S, {target}folder: ops, {fields}}}"]);
        return request with
        {
            Runbook = StepFolder.AttachStoredFolders(request.Runbook, new Dictionary<string, StepFolder> { ["ops"] = new("ops", 1, Digest) }),
            Folders = new Dictionary<string, FolderIndex> { [Digest] = await FolderIndexReader.ReadAsync(archive, CancellationToken.None) },
        };
    }

    private sealed class NotStarted : IRunProgress
    {
        public bool IsAhead(int step) => true;

        public bool WasDispatched(int step) => false;

        public bool IsFilled(int step) => false;

        public ImmutableArray<string> GetPendingHosts(int step, bool isRollback) => ["web-1"];

        public IEnumerable<string> GetGrantedQuorums(int step) => [One];
    }
}
