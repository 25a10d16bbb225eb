using Cavra.Actors.Approvals;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.CommandAnalysis.Spelling;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Suggestions;

/// <summary>Tells approvers how to declare a site's own command read-only, so that they are not asked about it again.</summary>
public static class ReadDeclarationAdvisor
{
    private const int MaxPrefixLength = 256;

    /// <summary>Returns the CLI command that proposes the declaration, or null if none would make the ad hoc command a read.</summary>
    public static string? Advise(ApprovalItem approval, PolicyData policy)
    {
        var isUnknown = approval.Rules.Any(rule => rule.Id == UnknownProgramRule.RuleId);
        return isUnknown && approval is { RunbookId: AdHocCommand.RunbookId, Commands: [var command] }
            ? Advise(command, approval.Environment, policy)
            : null;
    }

    internal static string? Advise(StepCommand command, TargetEnvironment environment, PolicyData policy)
    {
        var facts = CommandAnalyzer.Analyze(command, isOnHosts: true, tools: policy.Tools);
        var unknown = facts.Commands.Where(call => !ReadOnlyStepAnalyzer.LeavesNothingToUndo(facts with { Commands = [call] }, policy)).ToList();
        if (unknown.Count == 0 || !unknown.TrueForAll(call => CanDeclare(call, policy)))
            return null;
        var calls = unknown.Select(FormatCall).Distinct(StringComparer.Ordinal).ToList();
        string[] words =
        [
            "cavra", "policy", "suggest", "--env", environment.ToWireName(), "--command", string.Join("; ", calls),
            .. calls.SelectMany(call => new[] { "--read-only", call }), "--propose",
        ];
        return string.Join(' ', words.Select(ShellQuoting.Quote));
    }

    private static bool CanDeclare(AnalyzedCommand call, PolicyData policy) =>
        DeclaredTool.CanDeclare(call.Program)
        && !EmbeddedCommandScanner.IsWellKnown(call.Program)
        && CommandRuleMatcher.IsTrustedProgramPath(policy, call.Path)
        && call.Arguments.Prepend(new ShellWord(call.Program)).All(word => !word.Dynamic && ShellQuoting.Quote(word.Text) == word.Text)
        && FormatCall(call).Length <= MaxPrefixLength;

    private static string FormatCall(AnalyzedCommand call) => string.Join(' ', call.Arguments.Select(word => word.Text).Prepend(call.Program));
}
