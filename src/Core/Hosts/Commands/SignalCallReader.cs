using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis.Spelling;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Commands;

/// <summary>Reads the calls of <c>kill</c>, <c>pkill</c> and <c>killall</c>. <c>match-processes.sh</c> describes the arguments.</summary>
internal static class SignalCallReader
{
    private const string PkillOptions = "finox =gGPstuUF --exact --full --ignore-case --newest --oldest --euid= --uid= --parent= --pidfile=";

    // The kernel cuts off longer names, which killall and pgrep then treat differently.
    private const int MaxProcessNameLength = 14;

    private static readonly FrozenSet<string> Signals = WordSet.FromText("ABRT ALRM CONT HUP INT KILL QUIT STOP TERM TSTP TTIN TTOU USR1 USR2 WINCH");

    public static ProbeCall? Read(TypedCall call)
    {
        if (call.Program is not ("kill" or "pkill" or "killall"))
            return null;
        var (signal, targets) = SplitSignal(call);
        if (targets.IsEmpty)
            return null;
        if (call.Program == "kill")
            return ReadKill(signal, targets is [{ Literal: "--" }, _, ..] ? targets[1..] : targets);
        if (targets.Any(word => word.Literal is null))
            return null;
        if (call.Program == "pkill")
            return (call with { Arguments = targets }).Parse(PkillOptions) is null ? null : CreateSearch(signal, targets);
        if (!targets.All(word => IsProcessName(word.Start)))
            return null;
        var names = targets.Select(word => word.Start.Replace(".", "[.]", StringComparison.Ordinal));
        return CreateSearch(signal, [ProbeWord.FromText("-x"), ProbeWord.FromText(string.Join('|', names))]);
    }

    private static (string Signal, ImmutableArray<ProbeWord> Targets) SplitSignal(TypedCall call)
    {
        var words = call.Arguments;
        if (words is [{ Literal: { } option }, { Literal: { } value }, ..] && ToSignal(value) is { } named
            && (option == "--signal" || (option == "-s" && call.Program != "pkill")))
            return (named, words[2..]);
        // Only pkill accepts the signal after other arguments.
        foreach (var (index, word) in words.Take(call.Program == "pkill" ? words.Length : 1).Index())
        {
            if (word.Literal is ['-', .. var text] && ToSignal(text) is { } signal)
                return (signal, words.RemoveAt(index));
        }

        return ("TERM", words);
    }

    private static string? ToSignal(string text)
    {
        var name = text.ToUpperInvariant();
        name = name.StartsWith("SIG", StringComparison.Ordinal) ? name[3..] : name;
        return Signals.Contains(name) || (text.Length <= 2 && IsPositiveNumber(text)) ? name : null;
    }

    private static bool IsPositiveNumber(string? text) => text is [not '0', ..] && text.All(char.IsAsciiDigit);

    private static bool IsProcessName(string text) =>
        text is [not '-', ..] and { Length: <= MaxProcessNameLength } && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.');

    private static ProbeCall? ReadKill(string signal, ImmutableArray<ProbeWord> targets) =>
        targets.All(word => word.IsComputed || IsPositiveNumber(word.Literal))
            ? CreateCall(signal, "ids", targets) with { IsIndependent = !targets.Any(word => word.IsComputed) }
            : null;

    /// <summary>The pattern stays out of the process list, where it would match itself.</summary>
    private static ProbeCall CreateSearch(string signal, ImmutableArray<ProbeWord> arguments) =>
        CreateCall(signal, "search", arguments) with { IsExpandedAsAccount = true };

    private static ProbeCall CreateCall(string signal, string selection, ImmutableArray<ProbeWord> arguments)
    {
        ImmutableArray<ProbeWord> words = [ProbeWord.FromText(signal), ProbeWord.FromText(selection), .. arguments];
        return new($"send signal {signal} to", "processes", "match-processes", "processes", words, MatchEnforcement.Limited)
        {
            Impacts = [new(HostImpacts.Signal)],
            DependsOn = HostImpacts.Service,
        };
    }
}
