using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Rules;

/// <summary>Whether a step only reads, as far as policy can prove it from the command. What it cannot prove counts as a change.</summary>
public static class ReadingProof
{
    // They show nothing of the system. A step of these alone is a note to people, such as `echo "now switch the DNS record"`, and keeps its approval.
    private static readonly FrozenSet<string> SaysOnly =
        FrozenSet.ToFrozenSet(["echo", "printf", "true", "false", "test", "[", "sleep", "seq", "yes", "expr"], StringComparer.Ordinal);

    // Parts of a shell that act on the shell alone.
    private static readonly FrozenSet<string> OfTheShell = FrozenSet.ToFrozenSet(
        [":", "cd", "export", "set", "unset", "exit", "return", "break", "continue", "shift", "read", "local", "readonly", "umask", "wait", "getopts", "times",
            "type", "hash", "jobs", "pwd", "declare", "typeset", "let", "mapfile", "readarray", "shopt", "pushd", "popd", "dirs"],
        StringComparer.Ordinal);

    /// <summary>Whether the step, its rollback and its preview are all proven to only read.</summary>
    public static bool Holds(PlannedStep step, EnvironmentProfile profile, PolicyData data) =>
        // What it keeps leaves the machine, whatever its command does.
        step.Keep.IsDefaultOrEmpty
        && Facts(step, profile, data) is { } facts
        && facts.Commands.Any(c => c.Reads && !SaysOnly.Contains(c.Program));

    /// <summary>Whether one command of a step is proven to change nothing and runs as the login account.</summary>
    public static bool IsReadOnly(PolicyQuestion question, PolicyData data) =>
        question.As is null && Prove(question, data) is not null;

    /// <summary>The same as <see cref="Holds"/> for a command of which no more is known.</summary>
    internal static bool Reads(StepCommand command, PolicyData data) =>
        Prove(command, DeclaredCredentials.None, data) is { } facts && facts.Commands.Any(c => c.Reads && !SaysOnly.Contains(c.Program));

    /// <summary>Whether there is nothing to take back of the step.</summary>
    internal static bool ChangesNothing(PlannedStep step, EnvironmentProfile profile, PolicyData data) => Facts(step, profile, data) is not null;

    /// <summary>
    /// Whether a rollback would have nothing to take back, as whichever account the step acts. That root looks is for people to decide all the same.
    /// The command counts as it is written, so a step that loses its proof stays startable, with approval.
    /// </summary>
    internal static bool NeedsNoRollback(PlannedStep step, EnvironmentProfile profile, PolicyData data) =>
        !IsOpen(step) && Harmless((PolicyQuestion.Of(step, profile) with { As = null }).AnalyzeCommand(), data) is not null;

    /// <summary>What a step starts that is proven to change nothing; else null.</summary>
    private static CommandFacts? Facts(PlannedStep step, EnvironmentProfile profile, PolicyData data) =>
        step.Become is null && !IsOpen(step) && AreOtherCommandsReadOnly(step, profile, data)
            ? Prove(PolicyQuestion.Of(step, profile), data)
            : null;

    /// <summary>The rollback and the repeated preview run under the step's approval, so they must not change anything either.</summary>
    private static bool AreOtherCommandsReadOnly(PlannedStep step, EnvironmentProfile profile, PolicyData data) =>
        new[] { PolicyQuestion.OfRollback(step, profile), PolicyQuestion.OfPreview(step, profile) }
            .All(question => question is null || IsReadOnly(question, data));

    /// <summary>Whether the command proves nothing: its author says that it changes something, or the run completes it.</summary>
    private static bool IsOpen(PlannedStep step) =>
        step is { Destructive: true } or { Irreversible: true } || step.Template is not null || !step.HostValues.IsDefaultOrEmpty;

    private static CommandFacts? Prove(PolicyQuestion question, PolicyData data) => Prove(question.Command, question.Credentials, data);

    private static CommandFacts? Prove(StepCommand command, DeclaredCredentials credentials, PolicyData data) =>
        Harmless(CommandAnalyzer.Analyze(command), data) is { } facts && ReadOnlyProof.Check(command, credentials).Obstacle is null ? facts : null;

    private static CommandFacts? Harmless(CommandFacts facts, PolicyData data) =>
        facts.Opaque.Count == 0 && facts.Commands.All(c => OnlyReads(c, facts, data)) ? facts : null;

    private static bool OnlyReads(FoundCommand command, CommandFacts facts, PolicyData data) => command switch
    {
        { Program: "(write)" } => command.Arguments is [{ Dynamic: false, Text: "/dev/null" or "/dev/stdout" or "/dev/stderr" }],
        { Origin: CommandOrigin.StepShell } => true,
        // What it starts on a host as another account is among the commands too. Where nobody may, nothing has an account.
        { As: not null } when BecomeWords.IsBecome(command.Program) => RuleMatching.IsTrusted(data, command.Path),
        { Origin: CommandOrigin.Script } when OfTheShell.Contains(command.Path) || facts.Functions.Contains(command.Path) => true,
        _ => command.Reads && RuleMatching.IsTrusted(data, command.Path),
    };
}
