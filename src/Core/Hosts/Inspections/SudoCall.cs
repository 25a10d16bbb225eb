using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Sudo;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hosts.Inspections;

/// <summary>A command that a step passes to sudo.</summary>
/// <param name="Words">The program, with its arguments if all of them are known.</param>
public sealed record SudoCall(string Account, ImmutableArray<string> Words, bool IsExact)
{
    private const int MaxCalls = 20;

    /// <summary>Whether the step's <c>become</c> makes the call, and not its own text.</summary>
    public bool IsBecome { get; private init; }

    public bool IsShell => IsBecome && Words is ["/bin/sh"];

    /// <summary>Lists the calls of the login user.</summary>
    public static ImmutableArray<SudoCall> List(PlannedStep step, PlannedHost host)
    {
        if (step.Become is { } account && account != host.User)
        {
            var words = step.Action is StepAction.Run { Command.Shell: false } ? step.Command.Argv : ["/bin/sh"];
            return host.BecomeMethod == BecomeMethod.Sudo ? [new(account, words, IsExact: true) { IsBecome = true }] : [];
        }

        if (step.Action is not StepAction.Run || !TypedSudoScript.MentionsSudo(step.Command) || !IsShellCode(step.Command))
            return [];
        var text = step.Command.Shell ? step.Command.Argv[0] : ShellQuoting.FormatCommand(step.Command.Argv);
        return [.. new TypedLine(text).Calls.Where(call => call.SudoUser is not null && call.Words[0].IsLiteral).Take(MaxCalls).Select(Create)];
    }

    /// <summary>Returns whether the command could succeed although sudo refuses one of its calls.</summary>
    public static bool MayBeOptional(PlannedStep step) => step is { Become: null, Command: { Shell: true, Argv: [var text] } }
        && (text.Contains("||", StringComparison.Ordinal) || text.Split(' ', '\n', ';').Any(word => word is "if" or "case" or "while" or "until"));

    private static bool IsShellCode(StepCommand command) =>
        !command.Shell || ShebangInterpreter.FromScript(command.Argv[0]) is null or { Program: "sh" or "bash" };

    private static SudoCall Create(CommandAnalysis.TypedCall call)
    {
        var isExact = call.Words.All(word => word.IsLiteral && !word.Text.AsSpan().ContainsAny("*?[{~"));
        return new(call.SudoUser!, isExact ? [.. call.Words.Select(word => word.Text)] : [call.Words[0].Text], isExact);
    }
}
