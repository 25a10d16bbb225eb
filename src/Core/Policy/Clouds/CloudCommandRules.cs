using System.Collections.Frozen;
using Cavra.Actors.Clouds;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Spelling;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Targets;
using Cavra.Actors.Runbooks.Clouds;
using Cavra.Actors.Runbooks.Clouds.Terraform;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Policy.Clouds;

/// <summary>The approvals of commands on a cloud. Only a proven read that does not get the write login runs without one.</summary>
internal sealed class CloudCommandRules(PlannedCloud cloud) : ITargetCommandRules
{
    private static readonly RuleHit Destructive = new("destructive.cloud", "Deleting or stopping resources needs two approvals.");

    private static readonly RuleHit ComputedSync = new(
        Destructive.Id, "A variable could add --delete to this sync, which needs two approvals. To rule that out, write its options out.");

    // These change only the files in the step's sandbox.
    private static readonly FrozenSet<string> LocalUtilities = WordSet.FromText(
        "mkdir mktemp rmdir rm cp mv ln touch chmod tee gzip gunzip zip unzip envsubst");

    public string? FindReadObstacle(PolicyQuestion question, CommandAnalysisResult facts)
    {
        if (question.Login == TargetLogins.None)
            return null;
        if (!cloud.HasReadLogin && question.Login != TargetLogins.Check)
            return $"the cloud {cloud.Name} has no read credential";
        if (question.RunsModule && facts.Commands.Any(command => TerraformCommand.IsProgram(command.Program)))
            return "it runs a module's code with the read login";
        return question.HasFolder ? "it brings a folder" : CloudReadVerifier.FindObstacle(question.Command, facts, cloud.Programs);
    }

    public bool AppearsToRead(PolicyQuestion question, CommandAnalysisResult facts, PolicyData data)
    {
        if (question.Login == TargetLogins.Read)
            return true;
        return facts.Opaque.Count == 0 && facts.Commands.All(command => ReadOnlyStepAnalyzer.IsReadOnlyInvocation(command, facts, data)
            || (IsOwnProgram(command, data) && (CloudVerbs.NamesRead(command) || IsDownload(question, command))));
    }

    public bool IsKnownProgram(AnalyzedCommand command, PolicyData data) => IsOwnProgram(command, data)
        || (LocalUtilities.Contains(command.Program) && CommandRuleMatcher.IsTrustedProgramPath(data, command.Path));

    public bool NamesRemoteObjects(AnalyzedCommand command) => cloud.Programs.Contains(command.Program);

    /// <summary>These rules look at every argument, but a name or a variable after the verb cannot be an action.</summary>
    public bool IsWaived(CommandRule rule, CommandAnalysisResult facts) =>
        rule is { Id: "destructive.orchestrators" or "destructive.cloud", Effect: RuleEffect.TwoKeys }
        && facts.Commands.Concat(facts.Implied.Commands).Where(command => CommandRuleMatcher.MatchesRule(rule, command))
            .All(command => CloudVerbs.RemoveNames(command) is { } bare && !CommandRuleMatcher.MatchesRule(rule, bare));

    public RuleHit? FindDeletion(CommandAnalysisResult facts, PolicyData data)
    {
        if (facts.Commands.Any(command => IsDestructive(command, facts, data)))
            return Destructive;
        return facts.Commands.Any(LocalOperandFinder.IsSyncWithComputedOptions) ? ComputedSync : null;
    }

    public IEnumerable<(RuleEffect Effect, RuleHit Rule)> FindHits(PolicyQuestion question, CommandAnalysisResult facts, PolicyData data)
    {
        foreach (var host in data.DeniedHosts.Where(host => cloud.Patterns.Any(pattern => EndpointPattern.CoversName(pattern, host))))
            yield return (RuleEffect.Deny, new(DeniedHostChecker.RuleId, $"Steps are not allowed to connect to {host}, which an endpoint of {cloud.Name} covers."));
        if (question.Login is not null && ReadOnlyStepAnalyzer.IsReadOnly(question, data))
            yield break;

        if (FindDeletion(facts, data) is { } deletion)
            yield return (RuleEffect.TwoKeys, deletion);
        yield return (RuleEffect.Approval, AppearsToRead(question, facts, data)
            ? new(TargetCommandRules.ReadRuleId, $"This read needs approval, because {ExplainRead(question, facts, data)}.")
            : new(TargetCommandRules.ChangeRuleId, $"A command that can change the cloud {cloud.Name} needs approval."));
    }

    private static bool IsDownload(PolicyQuestion question, AnalyzedCommand command) =>
        question.Copy is { IsFolder: true } && CloudVerbs.CopiesToLocalFiles(command);

    private bool IsOwnProgram(AnalyzedCommand command, PolicyData data) =>
        cloud.Programs.Contains(command.Program) && CommandRuleMatcher.IsTrustedProgramPath(data, command.Path);

    /// <summary>The command behind a wrapper such as <c>timeout</c> is judged by itself.</summary>
    private static bool IsDestructive(AnalyzedCommand command, CommandAnalysisResult facts, PolicyData data) =>
        !LocalUtilities.Contains(command.Program) && !data.ShellBuiltins.Contains(command.Path)
        && WrapperCommandSyntax.FindByProgram(command.Program) is null
        && !ReadOnlyStepAnalyzer.IsReadOnlyInvocation(command, facts, data) && CloudVerbs.NamesDeletion(command);

    private string ExplainRead(PolicyQuestion question, CommandAnalysisResult facts, PolicyData data)
    {
        if (ReadOnlyStepAnalyzer.LeavesNothingToUndo(facts, data) && FindReadObstacle(question, facts) is { } obstacle)
            return obstacle;
        return question.Login == TargetLogins.Read
            ? "it runs code with the read login"
            : "Cavra cannot prove that it only reads, and it gets the write login";
    }
}
