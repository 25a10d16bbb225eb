using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy;

public sealed class PolicyDataTests : IDisposable
{
    private const string MinimalPolicy = "version: 1\ntrusted_folders: [/bin]\nshell_builtins: [echo]\nallow: []\nrules: []\n";
    private readonly string _folder = System.IO.Directory.CreateTempSubdirectory("cavra-policy-").FullName;
    private readonly PollIntervalTimeProvider _time = new();

    private string PolicyPath => Path.Combine(_folder, "data.yaml");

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
    public void Load_InvalidPolicy_ReportsLocation(string line, string path, string message)
    {
        var name = line.Split(':')[0];
        var text = string.Join('\n', MinimalPolicy.Split('\n').Where(l => !l.StartsWith(name + ":", StringComparison.Ordinal))) + line;
        PolicyData.Load(text, out var problems).ShouldBeNull();
        problems.ShouldContain(p => p.Path == path && p.Message.Contains(message, StringComparison.Ordinal) && p.Line >= 5);
    }

    [Fact]
    public void Default_Revision_MatchesShippedFile() =>
        PolicyData.Load(File.ReadAllText(RepositoryPaths.GetPath("policies", "data.yaml")), out _)!.Revision.ShouldBe(PolicyData.Default.Revision);

    [Fact]
    public void Open_InvalidOrMissingFile_Throws()
    {
        File.WriteAllText(PolicyPath, "version: 2\n");
        Should.Throw<PolicyDataException>(() => PolicyDataProvider.Open(PolicyPath, _time)).Message.ShouldContain("line 1, column 10: version");
        Should.Throw<PolicyDataException>(() => PolicyDataProvider.Open(Path.Combine(_folder, "none.yaml"), _time));
    }

    [Fact]
    public void Open_UnsupportedEncoding_ReportsInvalidByte()
    {
        File.WriteAllBytes(PolicyPath, [.. "version: 1\n# caf"u8, 0xE9, (byte)'\n']);
        Should.Throw<PolicyDataException>(() => PolicyDataProvider.Open(PolicyPath, _time))
            .Message.ShouldContain("line 2, column 6: The file is not UTF-8 (byte E9)");
        File.WriteAllText(PolicyPath, MinimalPolicy, System.Text.Encoding.Unicode);
        PolicyDataProvider.Open(PolicyPath, _time).Current.ShellBuiltins.ShouldContain("echo");
    }

    [Fact]
    public void Current_FileChanged_ReloadsAfterPollInterval()
    {
        File.WriteAllText(PolicyPath, MinimalPolicy);
        var provider = PolicyDataProvider.Open(PolicyPath, _time);
        var firstRevision = provider.Current.Revision;

        WritePolicyFile(MinimalPolicy.Replace("allow: []", "allow: [{programs: [ls]}]", StringComparison.Ordinal));
        provider.Current.Revision.ShouldBe(firstRevision);
        _time.Advance(PolicyDataProvider.PollInterval);
        provider.Current.Revision.ShouldNotBe(firstRevision);
        provider.Problem.ShouldBeNull();
    }

    [Fact]
    public void Current_FileBecomesInvalid_KeepsLastValidPolicy()
    {
        File.WriteAllText(PolicyPath, MinimalPolicy);
        var provider = PolicyDataProvider.Open(PolicyPath, _time);
        var validRevision = provider.Current.Revision;

        WritePolicyFile("version: x");
        _time.Advance(PolicyDataProvider.PollInterval);
        provider.Current.Revision.ShouldBe(validRevision);
        provider.Problem.ShouldNotBeNull().ShouldContain("version");
        File.Delete(PolicyPath);
        _time.Advance(PolicyDataProvider.PollInterval);
        provider.Current.Revision.ShouldBe(validRevision);

        WritePolicyFile(MinimalPolicy);
        _time.Advance(PolicyDataProvider.PollInterval);
        provider.Current.Revision.ShouldBe(validRevision);
        provider.Problem.ShouldBeNull();
    }

    [Fact]
    public void Open_NoPath_UsesDefaultPolicy() => PolicyDataProvider.Open(null, _time).Current.ShouldBeSameAs(PolicyData.Default);

    [Theory]
    [InlineData("dmesg -T", "dmesg -T ... prod-standard ... `allow` ... DATA (line 4)")]
    [InlineData("systemctl edit x", "systemctl ... DATA (line 5)")]
    [InlineData("awk system()", "awk ... DATA (line 6) ... read-only")]
    [InlineData("curl https://api-1/", "add api-1:443 to the step's `network`")]
    [InlineData("reboot", "Never. See rule a.never in DATA (line 9).")]
    public void Evaluate_DeniedCommand_ReasonNamesFileAndLine(string command, string reason)
    {
        File.WriteAllText(PolicyPath, """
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
        PolicyEvaluator.Evaluate(question, PolicyDataProvider.Open(PolicyPath, _time).Current)
            .Reason.ShouldMention(reason.Replace("DATA", PolicyPath, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("kubectl -n shop edit deploy/web", "kubectl edit deploy/web is not on", "{programs: [kubectl], subcommands: [edit], profiles: [prod-standard]}")]
    [InlineData("redis-cli -p 26379 config set dir /srv", "redis-cli config set is not on", "subcommands: [config]")]
    [InlineData("curl --request PUT --data {} https://lb-1:8443/servers", "A PUT request to lb-1:8443 is not on", "add lb-1:8443 to the step's `network`")]
    [InlineData("curl -X PURGE https://lb-1:8443/", "A PURGE request to lb-1:8443 is not on", "{programs: [curl], subcommands: [PURGE], profiles: [prod-standard]}")]
    [InlineData("date -u -s 12:00", "date -u -s is not on", "that entry allows read-only use only")]
    [InlineData("dmesg --level err --clear", "dmesg --level err with --clear is not on", "that entry allows read-only use only")]
    public void Evaluate_CommandNotOnAllowList_ReasonExplainsHowToAllowIt(string command, string expectedStart, string expectedHint)
    {
        var question = new PolicyQuestion { Profile = EnvironmentProfile.ProdStandard, Command = new StepCommand { Argv = [.. command.Split(' ')] } };
        var reason = PolicyEvaluator.Evaluate(question, PolicyData.Default).Reason;
        reason.ShouldStartWith(expectedStart);
        reason.ShouldContain(expectedHint);
    }

    [Theory]
    [InlineData("redis-cli -p 26379 --scan", false, "redis-cli -p 26379 --scan is not on", "The command is allowed in staging-standard and prod-standard")]
    [InlineData("uptime | wc -l", true, "/bin/sh is not on", "prod-critical ... not allow scripts")]
    public void Evaluate_AllowedOnlyInOtherProfiles_ReasonSuggestsAlternative(string command, bool shell, string expectedStart, string expectedHint)
    {
        var step = new StepCommand { Argv = shell ? [command] : [.. command.Split(' ')], Shell = shell };
        var question = new PolicyQuestion { Profile = EnvironmentProfile.ProdCritical, Command = step };
        var reason = PolicyEvaluator.Evaluate(question, PolicyData.Default).Reason;
        reason.ShouldStartWith(expectedStart);
        reason.ShouldMention(expectedHint);
    }

    [Fact]
    public void Evaluate_EmptyAllowListInProd_Denies()
    {
        var data = PolicyData.Load(MinimalPolicy, out _)!;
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
    public void GetRules_EachProfile_ReturnsExpectedRules(
        EnvironmentProfile profile, TargetEnvironment environment, bool allowListOnly, bool rollbackMandatory)
    {
        var rules = EnvironmentProfileCatalog.GetRules(profile);
        (rules.Environment, rules.AllowListOnly, rules.RollbackMandatory).ShouldBe((environment, allowListOnly, rollbackMandatory));
        EnvironmentProfileCatalog.FindByName(rules.Name).ShouldBeSameAs(rules);
        rules.Controls.ShouldContain("read_only_root");
        rules.Controls.Contains("mac").ShouldBe(profile == EnvironmentProfile.ProdCritical);
        rules.Controls.Contains("no_egress").ShouldBe(profile == EnvironmentProfile.ProdCritical);
    }

    public void Dispose() => System.IO.Directory.Delete(_folder, recursive: true);

    /// <summary>Writes the policy file with a new modification time, regardless of the file system's timestamp resolution.</summary>
    private void WritePolicyFile(string text)
    {
        var before = File.Exists(PolicyPath) ? File.GetLastWriteTimeUtc(PolicyPath) : DateTime.UnixEpoch.AddYears(50);
        File.WriteAllText(PolicyPath, text);
        File.SetLastWriteTimeUtc(PolicyPath, before.AddSeconds(7));
    }

    private sealed class PollIntervalTimeProvider : TimeProvider
    {
        private long _ticks;

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => _ticks;

        public void Advance(TimeSpan duration) => _ticks += duration.Ticks;
    }
}
