using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy;

public sealed class PolicyDataTests : IDisposable
{
    private const string Small = "version: 1\ntrusted_folders: [/bin]\nshell_builtins: [echo]\nallow: []\nrules: []\n";
    private readonly string _folder = System.IO.Directory.CreateTempSubdirectory("cavra-policy-").FullName;
    private readonly ManualTime _time = new();

    private string Data => Path.Combine(_folder, "data.yaml");

    [Theory]
    [InlineData("allow: 5", "allow", "Must be a list")]
    [InlineData("allows: []", "allows", "Did you mean allow?")]
    [InlineData("rules: [{id: a, effect: maybe, reason: R., programs: [x]}]", "rules[0].effect", "not one of")]
    [InlineData("rules: [{id: a, effect: deny, reason: R.}]", "rules[0]", "programs, sql, opaque, accounts or targets")]
    [InlineData(
        "rules: [{id: a, effect: deny, reason: R., programs: [x]}, {id: a, effect: deny, reason: R., programs: [x]}]",
        "rules[1].id",
        "Duplicate rule ID"
    )]
    [InlineData("rules: [{id: a, effect: deny, reason: R., sql: [drops]}]", "rules[0].sql[0]", "Did you mean drop?")]
    [InlineData("rules: [{id: a, effect: deny, reason: R., programs: [x], profiles: [prod]}]", "rules[0].profiles[0]", "not one of")]
    public void BadData_Loaded_NamesThePlace(string line, string path, string message)
    {
        var name = line.Split(':')[0];
        var text = string.Join('\n', Small.Split('\n').Where(l => !l.StartsWith(name + ":", StringComparison.Ordinal))) + line;
        PolicyData.Load(text, out var problems).ShouldBeNull();
        problems.ShouldContain(p => p.Path == path && p.Message.Contains(message, StringComparison.Ordinal) && p.Line >= 5);
    }

    [Fact]
    public void DefaultData_IsTheShippedFile() =>
        PolicyData.Load(File.ReadAllText(Repository.File("policies", "data.yaml")), out _)!.Revision.ShouldBe(PolicyData.Default.Revision);

    [Fact]
    public void BadFile_AtStart_IsRefusedWithItsPlace()
    {
        File.WriteAllText(Data, "version: 2\n");
        Should.Throw<PolicyDataException>(() => PolicyDataProvider.Open(Data, _time)).Message.ShouldContain("line 1, column 10: version");
        Should.Throw<PolicyDataException>(() => PolicyDataProvider.Open(Path.Combine(_folder, "none.yaml"), _time));
    }

    [Fact]
    public void FileInAnotherEncoding_AtStart_NamesTheByte()
    {
        File.WriteAllBytes(Data, [.. "version: 1\n# caf"u8, 0xE9, (byte)'\n']);
        Should.Throw<PolicyDataException>(() => PolicyDataProvider.Open(Data, _time))
            .Message.ShouldContain("line 2, column 6: The file is not UTF-8 (byte E9)");
        File.WriteAllText(Data, Small, System.Text.Encoding.Unicode);
        PolicyDataProvider.Open(Data, _time).Current.ShellBuiltins.ShouldContain("echo");
    }

    [Fact]
    public void FileChanged_AfterTheInterval_TakesEffectWithANewRevision()
    {
        File.WriteAllText(Data, Small);
        var source = PolicyDataProvider.Open(Data, _time);
        var first = source.Current.Revision;

        Write(Small.Replace("allow: []", "allow: [{programs: [ls]}]", StringComparison.Ordinal));
        source.Current.Revision.ShouldBe(first);
        _time.Advance(PolicyDataProvider.PollInterval);
        source.Current.Revision.ShouldNotBe(first);
        source.Problem.ShouldBeNull();
    }

    [Fact]
    public void FileBroken_WhileRunning_KeepsTheLastGoodAndSaysSo()
    {
        File.WriteAllText(Data, Small);
        var source = PolicyDataProvider.Open(Data, _time);
        var good = source.Current.Revision;

        Write("version: x");
        _time.Advance(PolicyDataProvider.PollInterval);
        source.Current.Revision.ShouldBe(good);
        source.Problem.ShouldNotBeNull().ShouldContain("version");
        File.Delete(Data);
        _time.Advance(PolicyDataProvider.PollInterval);
        source.Current.Revision.ShouldBe(good);

        Write(Small);
        _time.Advance(PolicyDataProvider.PollInterval);
        source.Current.Revision.ShouldBe(good);
        source.Problem.ShouldBeNull();
    }

    [Fact]
    public void NoFile_Opened_UsesTheShippedData() => PolicyDataProvider.Open(null, _time).Current.ShouldBeSameAs(PolicyData.Default);

    [Theory]
    [InlineData("dmesg -T", "dmesg -T is not on the allow-list of prod-standard. To allow it, add it to `allow` in DATA (line 4).")]
    [InlineData("systemctl edit x", "The allowed uses of systemctl are listed in DATA (line 5).")]
    [InlineData("awk system()", "The allowed uses of awk are listed in DATA (line 6); that entry allows read-only use only.")]
    [InlineData("curl https://api-1/", "add api-1:443 to the step's `network`")]
    [InlineData("reboot", "Never. This is rule a.never in DATA (line 9).")]
    public void Denial_Read_NamesTheFileAndTheLineThatWouldAllowIt(string command, string reason)
    {
        File.WriteAllText(Data, """
            version: 1
            trusted_folders: [/bin]
            shell_builtins: [echo]
            allow:
              - {programs: [systemctl], subcommands: [status]}
              - {programs: [awk, curl], reads: true}
              - {programs: [reboot]}
            rules:
              - {id: a.never, effect: deny, reason: Never., programs: [reboot]}
            """);
        var question = new PolicyQuestion { Profile = EnvironmentProfile.ProdStandard, Command = new StepCommand { Argv = [.. command.Split(' ')] } };
        PolicyEvaluator.Evaluate(question, PolicyDataProvider.Open(Data, _time).Current)
            .Reason.ShouldContain(reason.Replace("DATA", Data, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("kubectl -n shop edit deploy/web", "kubectl edit deploy/web is not on", "{programs: [kubectl], subcommands: [edit], profiles: [prod-standard]}")]
    [InlineData("redis-cli -p 26379 config set dir /srv", "redis-cli config set is not on", "subcommands: [config]")]
    [InlineData("curl --request PUT --data {} https://lb-1:8443/servers", "A PUT request to lb-1:8443 is not on", "add lb-1:8443 to the step's `network`")]
    [InlineData("curl -X PURGE https://lb-1:8443/", "A PURGE request to lb-1:8443 is not on", "{programs: [curl], subcommands: [PURGE], profiles: [prod-standard]}")]
    [InlineData("date -u -s 12:00", "date -u -s is not on", "that entry allows read-only use only")]
    [InlineData("dmesg --level err --clear", "dmesg --level err with --clear is not on", "that entry allows read-only use only")]
    public void Refusal_Read_NamesWhatIsNotAllowedAndTheLineThatWouldAllowIt(string command, string refused, string line)
    {
        var question = new PolicyQuestion { Profile = EnvironmentProfile.ProdStandard, Command = new StepCommand { Argv = [.. command.Split(' ')] } };
        var reason = PolicyEvaluator.Evaluate(question, PolicyData.Default).Reason;
        reason.ShouldStartWith(refused);
        reason.ShouldContain(line);
    }

    [Theory]
    [InlineData("redis-cli -p 26379 --scan", false, "redis-cli -p 26379 --scan is not on", "It is allowed in staging-standard and prod-standard")]
    [InlineData("uptime | wc -l", true, "/bin/sh is not on", "prod-critical does not allow scripts. Write the command as a list of arguments")]
    public void AllowedElsewhereAlone_Refused_SaysWhere(string command, bool shell, string refused, string way)
    {
        var step = new StepCommand { Argv = shell ? [command] : [.. command.Split(' ')], Shell = shell };
        var question = new PolicyQuestion { Profile = EnvironmentProfile.ProdCritical, Command = step };
        var reason = PolicyEvaluator.Evaluate(question, PolicyData.Default).Reason;
        reason.ShouldStartWith(refused);
        reason.ShouldContain(way);
    }

    [Fact]
    public void EmptyAllowList_Evaluated_DeniesEverythingInProd()
    {
        var data = PolicyData.Load(Small, out _)!;
        PolicyEvaluator
            .Evaluate(
                new PolicyQuestion
                {
                    Profile = EnvironmentProfile.ProdStandard,
                    Command = new StepCommand { Argv = ["echo"] },
                },
                data
            )
            .Verdict.ShouldBe(Verdict.Deny);
    }

    [Theory]
    [InlineData(EnvironmentProfile.ProdCritical, TargetEnvironment.Prod, true, true)]
    [InlineData(EnvironmentProfile.ProdStandard, TargetEnvironment.Prod, true, true)]
    [InlineData(EnvironmentProfile.StagingStandard, TargetEnvironment.Staging, true, false)]
    [InlineData(EnvironmentProfile.DevFlex, TargetEnvironment.Dev, false, false)]
    public void ProfileRow_IsTheTables(EnvironmentProfile profile, TargetEnvironment environment, bool allowListOnly, bool rollbackMandatory)
    {
        var row = EnvironmentProfileCatalog.GetRules(profile);
        (row.Environment, row.AllowListOnly, row.RollbackMandatory).ShouldBe((environment, allowListOnly, rollbackMandatory));
        EnvironmentProfileCatalog.FindByName(row.Name).ShouldBeSameAs(row);
        row.Controls.ShouldContain("read_only_root");
        row.Controls.Contains("mac").ShouldBe(profile == EnvironmentProfile.ProdCritical);
        row.Controls.Contains("no_egress").ShouldBe(profile == EnvironmentProfile.ProdCritical);
    }

    public void Dispose() => System.IO.Directory.Delete(_folder, recursive: true);

    /// <summary>Writes the policy file with a new modification time, regardless of the file system's timestamp resolution.</summary>
    private void Write(string text)
    {
        var before = File.Exists(Data) ? File.GetLastWriteTimeUtc(Data) : DateTime.UnixEpoch.AddYears(50);
        File.WriteAllText(Data, text);
        File.SetLastWriteTimeUtc(Data, before.AddSeconds(7));
    }

    private sealed class ManualTime : TimeProvider
    {
        private long _ticks;

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => _ticks;

        public void Advance(TimeSpan by) => _ticks += by.Ticks;
    }
}
