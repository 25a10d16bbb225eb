namespace Cavra.Actors.CommandAnalysis;

/// <summary>A word of a typed line.</summary>
/// <param name="Text">The word without its quotes and expansions.</param>
public sealed record TypedWord(string Text, bool IsLiteral, int Start, int End);

/// <summary>A simple command of a typed line.</summary>
/// <param name="Words">The program and its arguments, after any <c>sudo</c> and its options.</param>
/// <param name="HasInput">Whether it reads from a pipe, a here-document or a here-string.</param>
public sealed record TypedCall(IReadOnlyList<TypedWord> Words, string? SudoUser, bool HasInput)
{
    public string Program => Path.GetFileName(Words[0].Text);

    public string[] Arguments => [.. Words.Skip(1).Select(word => word.Text)];
}

/// <summary>The structure of text that was typed at a bash prompt. It helps clients, and decides nothing about policy.</summary>
public sealed class TypedLine(string text)
{
    private const string NextCommand = "cavra_next_command";

    private static readonly string[] Closers = ["'", "\"", ")", "`", "')", "\")", ")\"", "\nesac"];

    private readonly ParsedScript _script = ShellScriptParser.Parse(text, isBash: true);

    public IReadOnlyList<TypedCall> Calls => field ??=
        [.. _script.Commands.Where(command => command.Words.Count > 0 && command.Words.All(word => word.Source is not null)).Select(ToCall)];

    /// <summary>The words of all commands, and the files that they redirect output to.</summary>
    public IEnumerable<TypedWord> Words => _script.Commands
        .SelectMany(command => command.Words.Concat(command.Writes)).Where(word => word.Source is not null).Select(ToWord).Distinct();

    /// <summary>The files that commands redirect their output to.</summary>
    public IEnumerable<TypedWord> Outputs => _script.Commands.SelectMany(command => command.Writes)
        .Where(word => word is { Source: not null, Text: not "/dev/null" }).Select(ToWord);

    /// <summary>Whether the line only uses builtins that set the directory, variables or options.</summary>
    public bool OnlySetsState => _script is { Error: null, Commands: [_, ..] } && _script.Commands.All(command => command.Writes is []
        && command.Words is [] or [{ Text: "cd" or "pushd" or "popd" }, ..] or [{ Text: "export" or "unset" or "set" or "shopt" or "umask" }, _, ..]);

    public bool ChangesDirectory => Calls.Any(call => call.Program is "cd" or "pushd" or "popd");

    public bool Assigns(string name) => _script.AssignedValues.Any(assigned => assigned.Name == name)
        || Calls.Any(call => call.Program == "export" && call.Arguments.Any(word => word.StartsWith(name + "=", StringComparison.Ordinal)));

    /// <summary>Returns false if bash would ask for another line.</summary>
    public static bool IsComplete(string text)
    {
        var script = ShellScriptParser.Parse($"{text}\n{NextCommand}", isBash: true);
        if (script.Error is not null)
            return Closers.All(closer => ShellScriptParser.Parse(text + closer, isBash: true).Error is not null);
        return script is { Commands: [.., { Words: [{ Text: NextCommand }] }], Flow.IsLastCommandStandalone: true };
    }

    /// <summary>Splits the text at the first <c>;</c> or <c>&amp;&amp;</c> outside quotes and blocks.</summary>
    public static (string First, string Others) SplitFirst(string text)
    {
        for (var index = 1; index < text.Length && text[index] is not ('\n' or '#'); index++)
        {
            var separator = text.AsSpan(index) is ['&', '&', ..] ? "&&" : text[index..(index + 1)];
            if (separator is "&&" or ";" && IsComplete(text[..index]))
                return (text[..index].TrimEnd(), text[(index + separator.Length)..].TrimStart());
        }

        return (text, "");
    }

    private static TypedWord ToWord(ShellWord word) => new(word.Text, !word.Dynamic, word.Source!.Start, word.Source.Start + word.Source.Length);

    private static TypedCall ToCall(ScriptCommand command)
    {
        var program = command.Words[0].Text;
        var sudo = BecomeInvocation.IsSudoOrDoas(program) ? BecomeInvocation.Parse(program, [.. command.Words.Skip(1)]) : null;
        var words = command.Words.Skip(sudo is null ? 0 : sudo.CommandIndex + 1);
        return new([.. words.Select(ToWord)], sudo?.Account, command.Input is not null || command.Document is not null);
    }
}
