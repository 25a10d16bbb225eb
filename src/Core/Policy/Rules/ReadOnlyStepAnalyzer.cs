using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.CommandAnalysis.Reading;
using Cavra.Actors.Hosts.Prompts;
using Cavra.Actors.Policy.Targets;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Rules;

/// <summary>
/// Determines whether policy can prove from a step's command that the step is read-only. Anything unproven is treated as a change.
/// </summary>
public static class ReadOnlyStepAnalyzer
{
    // These programs read nothing from the system. A step that uses only them is an instruction to the operator, such as `echo "now switch
    // the DNS record"`, and still needs approval.
    private static readonly FrozenSet<string> NonInspectingPrograms =
        FrozenSet.ToFrozenSet(["echo", "printf", "true", "false", "test", "[", "sleep", "seq", "yes", "expr"], StringComparer.Ordinal);

    // Shell builtins that affect only the shell itself.
    private static readonly FrozenSet<string> ShellLocalBuiltins = FrozenSet.ToFrozenSet(
        [":", "cd", "export", "set", "unset", "exit", "return", "break", "continue", "shift", "read", "local", "readonly", "umask", "wait",
            "getopts", "times",
            "type", "hash", "jobs", "pwd", "declare", "typeset", "let", "mapfile", "readarray", "shopt", "pushd", "popd", "dirs"],
        StringComparer.Ordinal);

    // Programs that load no configuration from the working directory. With others, such as git, a step's folder could supply code to run.
    private static readonly FrozenSet<string> FolderSafePrograms = FrozenSet.ToFrozenSet(
        ["kubectl", "helm", "cat", "cmp", "cut", "diff", "find", "grep", "head", "jq", "ls", "sha256sum", "sort", "stat", "tail", "tr", "uniq",
            "wc", "(write)", .. NonInspectingPrograms, .. ShellLocalBuiltins],
        StringComparer.Ordinal);

    /// <summary>Returns whether the step, its rollback and its preview are all proven read-only.</summary>
    public static bool IsProvenReadOnly(PlannedStep step, EnvironmentProfile profile, PolicyData data) =>
        IsHarmless(step)
        // Artifacts are copied off the machine, so a step that has any is never read-only.
        || (step.Keep.IsDefaultOrEmpty
            && ProveStepReadOnly(step, profile, data) is { } facts
            // A notebook's block that only sets variables is not an instruction. Policy evaluates the values with each block that receives them.
            && (step.Terminal is { Scope: not null, Saves.IsEmpty: false }
                || PromptScript.IsPromptLine(step.Command) || facts.Commands.Any(InspectsSystem)));

    /// <summary>
    /// Returns whether the step is proven to only read, but as another user. Such a step changes nothing, and still needs its approval
    /// because of what it can reveal.
    /// </summary>
    internal static bool IsPrivilegedRead(PlannedStep step, EnvironmentProfile profile, PolicyData data)
    {
        if (step is not { Hosts.IsDefaultOrEmpty: false, Rollback: null, Preview: null, Ask: null, Keep.IsDefaultOrEmpty: true })
            return false;
        // Nothing repeats this proof with the outputs of earlier steps, so only the step's condition may use them.
        if (step.Template?.Command is not null || IsUnprovable(step with { Template = null }))
            return false;
        var question = PolicyQuestion.ForStep(step, profile);
        if (!question.RunsAsAnotherUser || CanRunFolderCode(step, profile, data))
            return false;
        // A query is a read only in a read-only transaction.
        if (!step.EnforceReadOnly && ReadOnlyStepEnforcer.HasAnythingToRestrict(step))
            return false;
        if (GetFactsIfReadOnly((question with { BecomeUser = null }).AnalyzeCommand(data), data) is not { } facts)
            return false;
        var proof = ReadOnlyCommandVerifier.VerifyCommand(question.Command, question.Credentials, data.Tools, allowsSudo: true);
        return proof.FailureReason is null && (PromptScript.IsPromptLine(step.Command) || facts.Commands.Any(InspectsSystem));
    }

    /// <summary>Returns whether one command of a step is proven to change nothing and runs as the login user.</summary>
    public static bool IsReadOnly(PolicyQuestion question, PolicyData data) =>
        question is { IsDryRun: true, Database: null } || (question.BecomeUser is null && ProveReadOnly(question, data) is not null);

    /// <summary>Performs the check of <see cref="IsProvenReadOnly"/> on a standalone command that has no step or credentials.</summary>
    internal static bool IsCommandReadOnly(StepCommand command, PolicyData data) =>
        ProveReadOnly(command, DeclaredCredentials.None, data) is { } facts
            && facts.Commands.Any(InspectsSystem);

    /// <summary>Returns whether a standalone command seems to have no side effects. This is not a proof, so use it only for advice.</summary>
    internal static bool AppearsReadOnly(StepCommand command, PolicyData data, bool isOnHosts) =>
        LeavesNothingToUndo(CommandAnalyzer.Analyze(command, isOnHosts, tools: data.Tools), data);

    /// <summary>Returns whether the step is proven to have no side effects.</summary>
    internal static bool HasNoSideEffects(PlannedStep step, EnvironmentProfile profile, PolicyData data) =>
        IsHarmless(step) || ProveStepReadOnly(step, profile, data) is not null;

    /// <summary>
    /// Returns whether a rollback would have nothing to revert, regardless of the user that the step runs as. Reading as root still needs
    /// approval. The command is taken as written, so a step that fails the stricter read-only proof can still start with approval.
    /// </summary>
    internal static bool IsRollbackUnnecessary(PlannedStep step, EnvironmentProfile profile, PolicyData data) =>
        step is { IsDryRun: true } or { Database.IsDump: true }
        || KubeStepRules.ReadsSecrets(step) || TargetCommandRules.IsUnprovenRead(step, profile, data) || (!IsUnprovable(step)
            && LeavesNothingToUndo((PolicyQuestion.ForStep(step, profile) with { BecomeUser = null }).AnalyzeCommand(data), data));

    /// <summary>An automatic preview and a dump need no proof, because the worker prevents every change. A preview of rows does write.</summary>
    private static bool IsHarmless(PlannedStep step) => step is { IsDryRun: true, CapturesRows: false } or { Database.IsDump: true };

    /// <summary>Returns whether the program neither reads nor changes anything outside its shell.</summary>
    internal static bool StaysInShell(string program) => NonInspectingPrograms.Contains(program) || ShellLocalBuiltins.Contains(program);

    private static bool InspectsSystem(AnalyzedCommand command) => command.AppearsReadOnly && !NonInspectingPrograms.Contains(command.Program);

    internal static bool LeavesNothingToUndo(CommandAnalysisResult facts, PolicyData data) => !facts.Commands.Any(c => c.StartsPodRead)
        ? GetFactsIfReadOnly(facts, data) is not null
        : facts.Opaque.Count == 0 && facts.Commands.All(c => c.StartsPodRead ? CommandRuleMatcher.IsTrustedProgramPath(data, c.Path)
            // A step that enters a pod has no read-only proxy, so its other calls must be reads without one.
            : IsReadOnlyInvocation(c, facts, data)
                && (c.Program is not ("kubectl" or "oc") || ReadOnlyCommandCatalog.AppearsReadOnly(c.Program, c.Arguments, out _)));

    /// <summary>Returns the analysis of the step's command if the step is proven to change nothing; otherwise null.</summary>
    private static CommandAnalysisResult? ProveStepReadOnly(PlannedStep step, EnvironmentProfile profile, PolicyData data) =>
        step is { Become: null, ReadAssumption: not ReadAssumption.Apparent } && !IsUnprovable(step) && AreOtherCommandsReadOnly(step, profile, data)
            && !CanRunFolderCode(step, profile, data)
            ? ProveReadOnly(PolicyQuestion.ForStep(step, profile), data)
            : null;

    private static bool CanRunFolderCode(PlannedStep step, EnvironmentProfile profile, PolicyData data) => StepFolder.FindArchive(step) is not null
        && new[] { PolicyQuestion.ForStep(step, profile), PolicyQuestion.ForRollback(step, profile), PolicyQuestion.ForPreview(step, profile) }
            .SelectMany(question => question?.AnalyzeCommand(data).Commands ?? [])
            .Any(command => command.Origin != CommandOrigin.StepShell && !FolderSafePrograms.Contains(command.Program));

    /// <summary>The rollback and the repeated preview run under the step's approval, so they must not change anything either.</summary>
    private static bool AreOtherCommandsReadOnly(PlannedStep step, EnvironmentProfile profile, PolicyData data) =>
        new[] { PolicyQuestion.ForRollback(step, profile), PolicyQuestion.ForPreview(step, profile) }
            .All(question => question is null || IsReadOnly(question, data));

    /// <summary>
    /// Returns whether the command text cannot serve as proof, because the author marked the step as mutating or the command is completed
    /// at run time and nothing checks it then (see <see cref="DeferredReadChecker"/>).
    /// </summary>
    private static bool IsUnprovable(PlannedStep step) =>
        step is { Destructive: true } or { Irreversible: true } or { Undo: not null } or { Terminal.Line.ReceivesSecrets: true }
        || (step.ReadAssumption == ReadAssumption.None && (step.Template is not null || !step.HostValues.IsDefaultOrEmpty));

    private static CommandAnalysisResult? ProveReadOnly(PolicyQuestion question, PolicyData data) =>
        ProveReadOnly(question.Command, question.Credentials, data) is { } facts && question.TargetRules?.FindReadObstacle(question, facts) is null
            ? facts
            : null;

    private static CommandAnalysisResult? ProveReadOnly(StepCommand command, DeclaredCredentials credentials, PolicyData data) =>
        GetFactsIfReadOnly(
            CommandAnalyzer.Analyze(command, isOnHosts: false, tools: data.Tools, usesKubeProxy: credentials.UsesKubeProxy), data) is { } facts
            && ReadOnlyCommandVerifier.VerifyCommand(command, credentials, data.Tools).FailureReason is null ? facts : null;

    private static CommandAnalysisResult? GetFactsIfReadOnly(CommandAnalysisResult facts, PolicyData data) =>
        facts.Opaque.Count == 0 && facts.Commands.All(c => IsReadOnlyInvocation(c, facts, data)) ? facts : null;

    internal static bool IsReadOnlyInvocation(AnalyzedCommand command, CommandAnalysisResult facts, PolicyData data) => command switch
    {
        { Program: "(write)" } => command.Arguments is [{ Dynamic: false, Text: "/dev/null" or "/dev/stdout" or "/dev/stderr" }],
        { Origin: CommandOrigin.StepShell } => true,
        // The program that sudo or doas starts on a host is checked as a separate command. Where switching users is not allowed, no command
        // has a user set.
        { BecomeUser: not null } when BecomeInvocation.IsSudoOrDoas(command.Program) => CommandRuleMatcher.IsTrustedProgramPath(data, command.Path),
        { Origin: CommandOrigin.Script } when ShellLocalBuiltins.Contains(command.Path) || facts.Functions.Contains(command.Path) => true,
        _ => command.AppearsReadOnly && CommandRuleMatcher.IsTrustedProgramPath(data, command.Path),
    };
}
