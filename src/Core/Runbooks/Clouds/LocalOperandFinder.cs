using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Spelling;
using Cavra.Actors.Runbooks.Clouds.Transfers;

namespace Cavra.Actors.Runbooks.Clouds;

/// <summary>A word of a command that names a path on the machine where it runs.</summary>
/// <param name="Index">Its position among the arguments.</param>
internal sealed record LocalOperand(int Index, ShellWord Word, bool IsDestination);

/// <summary>
/// Finds the local paths in a call of a cloud's program. It knows only the conventions that such programs share: a transfer has a URL on one
/// side, and a file is named by <c>file://</c>, by an option that ends in <c>-file</c>, or by a path that starts with a dot.
/// </summary>
internal static class LocalOperandFinder
{
    public static readonly FrozenSet<string> Streams = WordSet.FromText("- /dev/stdin /dev/stdout /dev/stderr /dev/null");

    private static readonly FrozenSet<string> TransferVerbs = WordSet.FromText("cp mv sync rsync");

    public static IEnumerable<LocalOperand> Find(AnalyzedCommand command) =>
        Find(command.Program, command.Arguments).Where(operand => !Streams.Contains(operand.Word.Text));

    /// <summary>Also returns the words that name standard streams.</summary>
    public static IEnumerable<LocalOperand> Find(string program, IReadOnlyList<ShellWord> words)
    {
        var verb = words.ToList().FindIndex(word => !word.Dynamic && TransferVerbs.Contains(word.Text));
        return verb >= 0 && words.Skip(verb).Any(IsUrl) ? FindInTransfer(program, words, verb) : FindInArguments(program, words);
    }

    /// <summary>Returns whether a word besides the source and the destination is computed, so that it could be any option.</summary>
    public static bool IsSyncWithComputedOptions(AnalyzedCommand command)
    {
        var words = command.Arguments;
        var verb = words.ToList().FindIndex(word => word is { Dynamic: false, Text: "sync" or "rsync" });
        if (verb < 0)
            return false;
        var operands = ListOperands(words, verb, TransferSyntax.For(command.Program)).ConvertAll(index => words[index]);
        return words.Skip(verb).Any(word => word.Splits || (word.Dynamic && MayTakeValue(word)))
            || (operands.Count > 2 && operands.Exists(word => word.Dynamic && !IsUrl(word)));
    }

    private static List<int> ListOperands(IReadOnlyList<ShellWord> words, int verb, TransferSyntax syntax) =>
    [
        .. Enumerable.Range(verb + 1, words.Count - verb - 1)
            .Where(index => !IsOption(words[index]) && !syntax.ValueOptions.Contains(words[index - 1].Text)),
    ];

    private static bool IsUrl(ShellWord word) => word.Text.Contains("://", StringComparison.Ordinal) && FindFileUrl(word) is null;

    private static bool IsOption(ShellWord word) => word.Text is ['-', _, ..];

    private static bool MayTakeValue(ShellWord word) => IsOption(word) && !word.Text.Contains('=', StringComparison.Ordinal);

    private static IEnumerable<LocalOperand> FindInTransfer(string program, IReadOnlyList<ShellWord> words, int verb)
    {
        var syntax = TransferSyntax.For(program);
        var operands = ListOperands(words, verb, syntax);

        // Unknown options count as switches, unless the command has two operands without their values.
        var certain = operands.FindAll(index => IsUrl(words[index]) || !syntax.MayTakeValue(words[index - 1]));
        if (certain.Count >= 2)
            operands = certain;

        // A word that is computed entirely may be a URL.
        return operands.Where(index => !syntax.IsRemote(words[index]) && (!words[index].Dynamic || words[index].IsPattern))
            .Select(index => new LocalOperand(index, FindFileUrl(words[index]) ?? words[index], index == operands[^1] && operands.Count > 1));
    }

    private static IEnumerable<LocalOperand> FindInArguments(string program, IReadOnlyList<ShellWord> words)
    {
        var writesFile = program == "aws" && words.Any(word => word.Text is "get-object" or "invoke");
        for (var index = 1; index < words.Count; index++)
        {
            var word = words[index];
            var option = MayTakeValue(words[index - 1]) ? words[index - 1].Text : "";
            if (IsOption(word) && word.Text.Split('=', 2) is [var name, var value])
                (option, word) = (name, word with { Text = value });
            if (word.Dynamic || IsOption(word) || IsUrl(word))
                continue;

            if (FindFileUrl(word) is { } file)
                yield return new(index, file, IsDestination: false);
            else if (IsOutputOption(option) || (writesFile && option == "" && word.Text is not ("get-object" or "invoke" or "s3api" or "lambda")))
                yield return new(index, word, IsDestination: true);
            else if (IsInputOption(option) || word.Text is "." or ['.', '/', ..] or ['.', '.', '/', ..])
                yield return new(index, word, IsDestination: false);
        }
    }

    private static bool IsOutputOption(string option) => option is "--out-file" or "--outfile" or "--output-file" or "--output-template-file";

    private static bool IsInputOption(string option) => option == "--body" || option.EndsWith("-file", StringComparison.Ordinal);

    private static ShellWord? FindFileUrl(ShellWord word) =>
        word.Text.Split("://", 2) is ["file" or "fileb", var path] ? word with { Text = path } : null;
}
