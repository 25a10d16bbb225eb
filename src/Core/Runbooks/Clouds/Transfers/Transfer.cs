using Cavra.Actors.CommandAnalysis;

namespace Cavra.Actors.Runbooks.Clouds.Transfers;

/// <summary>A call that copies files, with every word that can be its source.</summary>
/// <param name="Destination">Null if options or a computed word name it.</param>
internal sealed record Transfer(TransferSyntax Syntax, List<ShellWord> Sources, ShellWord? Destination)
{
    /// <summary>Whether it may delete what its destination has and its source lacks.</summary>
    public bool MayPrune { get; init; }

    /// <summary>Whether it deletes its source.</summary>
    public bool Moves { get; init; }

    public bool CopiesTree { get; init; }

    /// <summary>The unknown option before each source that can also be its value.</summary>
    public Dictionary<ShellWord, string> Doubts { get; init; } = [];

    /// <summary>Returns null if the words are no transfer. They can start with any wrapper.</summary>
    public static Transfer? Parse(List<ShellWord> words)
    {
        var program = words.FindIndex(word => TransferSyntax.For(NestedCommandFinder.GetProgramName(word.Text)).IsKnown);
        var syntax = TransferSyntax.For(program < 0 ? "" : NestedCommandFinder.GetProgramName(words[program].Text));
        var verb = FindVerb(words, program, syntax);

        // The name of a program can also be that of a directory.
        if (verb < 0 && program != 0)
            (syntax, verb) = (TransferSyntax.For(""), FindVerb(words, 0, TransferSyntax.For("")));
        if (verb < 0)
            return null;
        if (syntax.Name is "az" or "oci")
            return ParseOptions(words, syntax);

        var name = words[verb].Dynamic || syntax.Name == "rsync" ? "sync" : words[verb].Text;
        var operands = ListOperands(words, verb, syntax);
        var isRecognized = syntax.IsKnown || operands.Exists(operand => syntax.IsRemote(operand.Word))
            || (operands.Count > 1 && words.Exists(word => word.Text.StartsWith("--delete", StringComparison.Ordinal)));
        if (operands.Count == 0 || !isRecognized)
            return null;
        var isSync = name is "sync" or "rsync" or "mirror" or "bisync";
        return FromOperands(operands, syntax, isSync) with
        {
            MayPrune = isSync && (syntax.Name == "rclone" || words.Exists(word => IsDeleteOption(word, syntax)) || HidesOption(operands)),
            Moves = name is "mv" or "move" or "moveto",
            CopiesTree = isSync || syntax.Name == "rclone" || words.Exists(word => word.Text.Split('=')[0] is "--recursive" or "-r" or "-R"),
        };
    }

    private static int FindVerb(List<ShellWord> words, int program, TransferSyntax syntax)
    {
        if (syntax.Name == "rsync")
            return program;
        var group = syntax.Name switch { "aws" => "s3", "gcloud" or "az" => "storage", "oci" => "os", _ => null };
        var start = group is null ? Math.Max(program, 0) : words.FindIndex(program, word => word.Text == group || word is { Dynamic: true, Text: "" });
        if (start < 0)
            return -1;
        var verb = words.FindIndex(start + 1, word => word is
        {
            Dynamic: false, Text: "sync" or "rsync" or "mirror" or "bisync" or "cp" or "copy" or "copyto" or "get" or "put" or "mv" or "move" or "moveto",
        });
        if (verb >= 0 || !syntax.IsKnown || !words.Exists(word => !word.Dynamic && IsDeleteOption(word, syntax)))
            return verb;
        return start + 1 < words.Count && words[start + 1].Dynamic ? start + 1 : -1;
    }

    /// <summary>Azure deletes by default.</summary>
    private static Transfer? ParseOptions(List<ShellWord> words, TransferSyntax syntax)
    {
        if (!words.Exists(word => word.Text == "sync") || FindValue(words, "--source", "-s", "--src-dir") is not { } source)
            return null;
        var prunes = syntax.Name == "az"
            ? FindValue(words, "--delete-destination") is not { Dynamic: false, Text: "false" }
            : words.Exists(word => IsDeleteOption(word, syntax));
        return new(syntax, [source], Destination: null) { MayPrune = prunes };
    }

    /// <summary>Returns the value of the last of these options, or null.</summary>
    public static ShellWord? FindValue(IReadOnlyList<ShellWord> words, params string[] options)
    {
        for (var index = words.Count - 1; index >= 0; index--)
        {
            var word = words[index];
            var option = word.Text.Split('=')[0];
            if (!options.Contains(option, StringComparer.Ordinal))
                continue;
            if (option == word.Text)
                return index + 1 < words.Count ? words[index + 1] : null;
            var length = option.Length + 1;
            return word with { Text = word.Text[length..], KnownStart = word.KnownStart?.Length >= length ? word.KnownStart[length..] : null };
        }

        return null;
    }

    private static List<Operand> ListOperands(List<ShellWord> words, int verb, TransferSyntax syntax)
    {
        var operands = new List<Operand>();
        for (var index = verb + 1; index < words.Count; index++)
        {
            var word = words[index];
            if (!word.Dynamic && syntax.ValueOptions.Contains(word.Text))
                index++;
            else if (!TransferSyntax.IsOption(word) && !(syntax.Name == "azcopy" && word.Text is "true" or "false"))
                operands.Add(new(word, index - 1 > verb && syntax.MayTakeValue(words[index - 1]) ? words[index - 1].Text : null));
        }

        return operands;
    }

    private static Transfer FromOperands(List<Operand> operands, TransferSyntax syntax, bool isSync)
    {
        // The source was a variable that is not set, which a program takes for its own directory.
        if (operands is [{ Word.Splits: false } only])
            return new(syntax, [new("")], only.Word);

        var takesSeveral = syntax.TakesSeveralSources || !isSync;
        var certain = operands.FindAll(operand => operand.Option is null && !operand.MayBeOption
            && (syntax.IsRemote(operand.Word) || !operand.Word.Text.Contains('=', StringComparison.Ordinal)));
        if (certain.Count >= 2 && !syntax.TakesSeveralSources)
            operands = operands.FindAll(operand => operand.Option is null);

        var last = operands.FindLastIndex(operand => operand.Option is null || syntax.IsRemote(operand.Word));
        last = last > 0 ? last : operands.Count - 1;
        if (certain.Count >= 2 && operands[last].MayBeOption)
            last = operands.LastIndexOf(certain[^1]);
        var first = operands.FindIndex(operand => operand.Option is null);
        var sources = operands[..Math.Max(1, takesSeveral || first < 0 ? last : Math.Min(first + 1, last))];
        return new(syntax, sources.ConvertAll(source => source.Word), last > 0 ? operands[last].Word : null)
        {
            Doubts = sources.Where(source => source.Option is not null && operands.Count > 2).DistinctBy(source => source.Word)
                .ToDictionary(source => source.Word, source => source.Option!),
        };
    }

    /// <summary>A computed word can be an option, unless the call needs it as its source or destination.</summary>
    private static bool HidesOption(List<Operand> operands) => operands.Index().Any(entry => entry.Item.MayBeOption
        && (operands.Count > 2 || (entry.Item.Word.Splits && entry.Index == operands.Count - 1)));

    private static bool IsDeleteOption(ShellWord word, TransferSyntax syntax)
    {
        var start = TransferSyntax.GetStart(word);
        var name = start.Split('=')[0];
        if (!TransferSyntax.IsOption(word) || (!word.Dynamic && start.EndsWith("=false", StringComparison.OrdinalIgnoreCase)))
            return false;
        return (word.Dynamic && name == start) || name.StartsWith("--del", StringComparison.Ordinal) || name is "--remove" or "--flags-file"
            || (name is ['-', not '-', ..] && name.Contains('d', StringComparison.Ordinal) && (syntax.Name == "gsutil" || !syntax.IsKnown));
    }

    /// <param name="Option">The unknown option before the word, or null.</param>
    private sealed record Operand(ShellWord Word, string? Option)
    {
        public bool MayBeOption => Word is { Dynamic: true, IsPattern: false } && TransferSyntax.GetStart(Word) == "";
    }
}
