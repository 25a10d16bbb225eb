using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.CommandAnalysis.Reading;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Workers;

/// <summary>Finds plans with reads that a worker of the previous release does not know, and would refuse in its own policy check.</summary>
internal static class ExtendedReadDetector
{
    public const string Capability = "extended-reads";

    /// <summary>The capability of a worker that knows checks such as <c>bash -n</c>, which came with format level 9.</summary>
    public const string ChecksCapability = "read-only-checks";

    // The programs that the previous default policy names in place of the entry for all reads.
    private static readonly FrozenSet<string> PreviouslyAllowedPrograms =
        "curl kubectl oc helm docker podman git mysql mariadb sqlite3 redis-cli ping".Split(' ').ToFrozenSet(StringComparer.Ordinal);

    public static IEnumerable<string> ListCapabilities(IEnumerable<PlannedStep> steps, EnvironmentProfile profile, PolicyData data)
    {
        var distinct = steps
            .Where(step => step is { Omitted: null, Ask: null })
            // The waves of a rolling update repeat their commands.
            .DistinctBy(step => (step.Connector, string.Join('\0', step.Command.Argv), string.Join('\0', step.Rollback?.Command.Argv ?? [])))
            .ToList();
        if (distinct.Exists(step => HasExtendedRead(step, profile, data)))
            yield return Capability;
        var questions = distinct.SelectMany(step => new[] { PolicyQuestion.ForStep(step, profile), PolicyQuestion.ForRollback(step, profile) });
        var commands = questions.SelectMany(question => question?.AnalyzeCommand(data).Commands ?? []).ToList();
        if (commands.Exists(ReadOnlyCommandCatalog.IsCheck))
            yield return ChecksCapability;
        if (commands.Exists(ContainerRules.IsNewRead))
            yield return PlannedHostChange.ContainerCapability;
    }

    private static bool HasExtendedRead(PlannedStep step, EnvironmentProfile profile, PolicyData data)
    {
        PolicyQuestion?[] questions =
            [PolicyQuestion.ForStep(step, profile), PolicyQuestion.ForRollback(step, profile), PolicyQuestion.ForPreview(step, profile)];
        var hasAllowList = EnvironmentProfileCatalog.GetRules(profile).AllowListOnly;
        if (questions.OfType<PolicyQuestion>().Any(question => DependsOnNewVariableName(step, question, data)))
            return true;
        return questions.OfType<PolicyQuestion>().Any(question => question.AnalyzeCommand(data).Commands.Any(command =>
            (hasAllowList && (question.IsOnHosts || command.IsInPod) && command.Hosts.Count > 0)
            || (command.StartsPodRead && (step.ReadAssumption != ReadAssumption.None || (hasAllowList && !IsExec(command))))
            || (command.AppearsReadOnly && (IsExemptFromRule(command, data)
                || (hasAllowList && IsNewlyAllowed(command, question, data))
                || ((IsNewlyKnown(command, data) || HasNewShellForm(command))
                    && (hasAllowList || ReadOnlyStepAnalyzer.IsRollbackUnnecessary(step, profile, data)))))));
    }

    /// <summary>A worker repeats the proof for a step that runs without approval, and needs the value of a reader's unquoted variable.</summary>
    private static bool DependsOnNewVariableName(PlannedStep step, PolicyQuestion question, PolicyData data) =>
        (((EnvironmentProfileCatalog.GetRules(question.Profile).Environment != TargetEnvironment.Prod
                || data.ShouldAutoApproveReads(question.Profile)) && ReadOnlyStepAnalyzer.HasNoSideEffects(step, question.Profile, data))
            || question.AnalyzeCommand(data).Commands.Any(command => command.AppearsReadOnly
                && ReadOnlyRuleCatalog.HasRuleForProgram(command.Program)
                && command.Arguments.Any(word => word.Source?.Expansions.Any(expansion => !expansion.IsQuoted) == true)))
        && ReadOnlyCommandVerifier.VerifyCommand(question.Command, question.Credentials, data.Tools).HasNewVariableName;

    /// <summary>Finds readers under find or xargs, computed URLs, unquoted substitutions, and quoted braces with a comma.</summary>
    private static bool HasNewShellForm(AnalyzedCommand command) => command.Program switch
    {
        "xargs" => true,
        "find" when NestedCommandFinder.ParseFindExecCommands(command.Arguments).Any() => true,
        "curl" or "psql" when command.Arguments.Any(word => word.Dynamic) => true,
        _ => ReadOnlyRuleCatalog.HasRuleForProgram(command.Program) && command.Arguments.Any(word => word.Source is { } source
            && (source.Expansions.Any(expansion => expansion is { IsQuoted: false, Name: null })
                || (word.Text.Contains('{', StringComparison.Ordinal) && word.Text.Contains(',', StringComparison.Ordinal)))),
    };

    private static bool IsExec(AnalyzedCommand command) => command is { Program: "kubectl" or "oc", Subcommand.Verb.Text: "exec" };

    private static bool IsExemptFromRule(AnalyzedCommand command, PolicyData data) =>
        data.Rules.Any(rule => rule.ExceptsReads && CommandRuleMatcher.MatchesRule(rule, command));

    private static bool IsNewlyAllowed(AnalyzedCommand command, PolicyQuestion question, PolicyData data) =>
        !PreviouslyAllowedPrograms.Contains(command.Program)
        && !(command.Origin == CommandOrigin.Script && data.ShellBuiltins.Contains(command.Path))
        && data.AllowList.All(entry => entry.IsForAllReads || !CommandRuleMatcher.IsAllowedIgnoringHosts(data, entry, question, command));

    private static bool IsNewlyKnown(AnalyzedCommand command, PolicyData data) =>
        !DeclaredTool.IsDeclaredRead(data.Tools, command.Program, command.Arguments)
        && GetCertainty(ReadOnlyProgramTable.Current, command) > GetCertainty(ReadOnlyProgramTable.Previous, command);

    private static int GetCertainty(ReadOnlyProgramTable table, AnalyzedCommand command) =>
        table.IsReadOnlyCall(command.Program, command.Arguments, hasInput: false, out _) ? 2
        : table.MatchArguments(command.Program, command.Arguments, out _) == ReadOnlyMatchResult.ReadOnly ? 1
        : 0;
}
