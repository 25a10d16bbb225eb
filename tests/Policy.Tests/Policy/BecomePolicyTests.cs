using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy;

/// <summary>Tests policy for commands that run as another user on a host. Supplements the cases in <c>cases.yaml</c>.</summary>
public sealed class BecomePolicyTests
{
    // A policy file from before the format supported `accounts`.
    private const string LegacyPolicy = """
        version: 1
        trusted_folders: [/usr/bin]
        shell_builtins: [echo]
        allow:
          - {programs: [systemctl]}
        rules:
          - {id: privilege.escalation, effect: deny, reason: Never., programs: [PROGRAM]}
        """;

    [Theory]
    [InlineData("sudo", "sudo")]
    [InlineData("doas", "doas")]
    [InlineData("sudo", "doas")]
    public void Evaluate_LegacyPolicyDeniesProgram_AlsoDeniesBecome(string deniedProgram, string program)
    {
        var data = PolicyData.Load(LegacyPolicy.Replace("PROGRAM", deniedProgram, StringComparison.Ordinal), out _)!;

        var decision = PolicyEvaluator.Evaluate(
            CreateRestartQuestion(EnvironmentProfile.ProdStandard) with { BecomeUser = "root", BecomePrograms = [program] }, data);

        decision.Verdict.ShouldBe(Verdict.Deny);
        decision.Rules.Any(r => r.Id == "privilege.escalation").ShouldBe(deniedProgram == program);
    }

    [Fact]
    public void Evaluate_AllowEntryWithAccounts_AppliesOnlyToListedUsers()
    {
        var data = PolicyData.Load(
            LegacyPolicy
                .Replace("[systemctl]", "[systemctl], accounts: [root, \"app-*\"]}\n  - {programs: [sudo], accounts: [\"*\"]", StringComparison.Ordinal)
                .Replace("PROGRAM", "su", StringComparison.Ordinal),
            out var problems);
        problems.ShouldBeEmpty();

        bool IsAllowedAs(string? user) =>
            PolicyEvaluator.Evaluate(
                CreateRestartQuestion(EnvironmentProfile.ProdStandard) with { BecomeUser = user }, data!).Verdict == Verdict.Allow;

        new[] { "root", "app-shop", "postgres", null }.Select(IsAllowedAs).ShouldBe([true, true, false, false]);
    }

    [Fact]
    public void Evaluate_DeniedBecomeCommand_NamesUserInReason() =>
        PolicyEvaluator.Evaluate(
            CreateRestartQuestion(EnvironmentProfile.ProdStandard) with { Command = new StepCommand { Argv = ["useradd", "eve"] }, BecomeUser = "root" },
            PolicyData.Default).Reason.ShouldMention("useradd eve as root ... allow-list ... prod-standard");

    [Theory]
    [InlineData("become: root")]
    [InlineData("become: root, connector: host")]
    [InlineData("rollback: {command: [id], become: root}, connector: http")]
    public void Load_BecomeOnWorker_ReportsProblem(string fields) =>
        RunbookLoader.Load($"{{runbook_id: rb-a, title: T, steps: [{{name: One, command: [id], {fields}}}]}}").Problems
            .ShouldContain(p => p.Message.Contains("always run as an unprivileged user", StringComparison.Ordinal));

    private static PolicyQuestion CreateRestartQuestion(EnvironmentProfile profile) =>
        new() { Profile = profile, Command = new StepCommand { Argv = ["systemctl", "restart", "nginx"] }, IsOnHosts = true };
}
