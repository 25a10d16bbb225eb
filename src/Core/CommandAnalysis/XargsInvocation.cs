using Cavra.Actors.CommandAnalysis.Reading;

namespace Cavra.Actors.CommandAnalysis;

/// <summary>The arguments of an <c>xargs</c> call whose options do nothing but build a command.</summary>
/// <param name="Command">The command before the items are added.</param>
/// <param name="Placeholder">The text that each item replaces, or null.</param>
/// <param name="AppendsItems">Whether items may follow the command. A later <c>-n</c> or <c>-L</c> can cancel a placeholder.</param>
/// <param name="ReadsWords">Whether the items come from standard input and are separated by white space.</param>
internal sealed record XargsInvocation(IReadOnlyList<ShellWord> Command, string? Placeholder, bool AppendsItems, bool ReadsWords)
{
    private static readonly ReadOnlyCommandSyntax Syntax = new(
        "0rtx =adEILnPs ~il --null --no-run-if-empty --verbose --exit --arg-file= --delimiter= --max-args= --max-procs= --max-chars= "
        + "--replace? --max-lines?", EndsAtOperand: true);

    /// <summary>Returns null if an option is unknown or computed.</summary>
    public static XargsInvocation? Parse(IReadOnlyList<ShellWord> arguments)
    {
        if (Syntax.MatchArguments(arguments, out var parsed) != ReadOnlyMatchResult.ReadOnly)
            return null;
        var index = parsed.Options.FindLastIndex(option => option.Name is "I" or "i" or "--replace");
        if (index >= 0 && parsed.Options[index].Value is { Dynamic: true } or { Text: "" })
            return null;
        return new(
            parsed.Operands.Count == 0 ? [new ShellWord("echo")] : parsed.Operands,
            index < 0 ? null : parsed.Options[index].Value.Text ?? "{}",
            index < 0 || parsed.Options.Skip(index).Any(option => option.Name is "n" or "L" or "l" or "--max-args" or "--max-lines"),
            !parsed.GetOptionValues("0", "a", "d", "--null", "--arg-file", "--delimiter").Any());
    }

    /// <summary>Lists the commands that the call can start, with up to three items.</summary>
    /// <param name="itemStart">The text with which every word of the input starts, or null if the input can be anything.</param>
    public IEnumerable<IReadOnlyList<ShellWord>> ListCommands(string? itemStart)
    {
        var start = (ReadsWords ? itemStart : null) ?? "";
        if (Placeholder is not null)
            yield return [.. Command.Select(word => word.ReplacePlaceholder(Placeholder, start))];
        var item = new ShellWord(start, Dynamic: true, Splits: start.Length == 0) { KnownStart = start };
        for (var count = 0; AppendsItems && count <= (item.Splits ? 1 : 3); count++)
            yield return [.. Command, .. Enumerable.Repeat(item, count)];
    }
}
