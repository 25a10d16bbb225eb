using System.Text.RegularExpressions;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>The commands in the lines of a code block, separated from prompts and sample output.</summary>
internal sealed class ShellTranscript
{
    private const string ContinuationPrompt = "> ";

    private readonly List<ShellLineKind> _commandKinds = [];
    private readonly int _firstLine;

    /// <param name="firstLine">The line number of the first line, for messages.</param>
    public ShellTranscript(List<string> lines, int firstLine)
    {
        _firstLine = firstLine;
        HasPrompts = GetCommandStarts(lines).Any(start => PromptRegex.IsMatch(start.Text));
        if (HasPrompts)
            ReadPromptedLines(lines);
        else
            ReadScript(lines);
    }

    public bool HasPrompts { get; }

    /// <summary>Whether <see cref="Lines"/> are lines that started with <c>#</c>, which could also be comments.</summary>
    public bool HasRootPrompts { get; private set; }

    /// <summary>The lines that a person would type, including comments.</summary>
    public List<string> Lines { get; } = [];

    /// <summary>The host names in prompts such as <c>root@db-1:~#</c>.</summary>
    public HashSet<string> PromptHosts { get; } = new(StringComparer.Ordinal);

    /// <summary>Why the commands cannot be separated from the rest with certainty, or null.</summary>
    public string? Ambiguity { get; private set; }

    /// <summary>Whether the block has no prompts, and only output or configuration.</summary>
    public bool IsOutput { get; private set; }

    /// <summary>Whether at least one line is recognizably a command, rather than only a word that could be a program.</summary>
    public bool HasKnownCommand => HasPrompts || _commandKinds.Contains(ShellLineKind.Command);

    /// <summary>Whether a block without prompts has a line that could be either an unknown program or output.</summary>
    public bool HasUnknownProgram => _commandKinds.Contains(ShellLineKind.UnknownProgram);

    /// <summary>Returns the lines that do not continue a command, followed by index -1 if the last command is incomplete.</summary>
    private static IEnumerable<(int Index, string Text)> GetCommandStarts(List<string> lines)
    {
        var shell = new ShellContinuationTracker();
        foreach (var (index, line) in lines.Index())
        {
            var isStart = !shell.IsIncomplete;
            if (isStart)
                yield return (index, line);
            if (!isStart || ShellLineClassifier.Classify(line) != ShellLineKind.Output)
                shell.ReadLine(line);
        }

        if (shell.IsIncomplete)
            yield return (-1, "");
    }

    private void ReadScript(List<string> lines)
    {
        var all = GetCommandStarts(lines).Select(s => (s.Index, s.Text, Kind: ShellLineClassifier.Classify(s.Text))).ToList();
        var starts = all.FindAll(s => s.Kind != ShellLineKind.Empty);
        _commandKinds.AddRange(starts.Select(s => s.Kind));
        var isJson = lines is [var first, var second, ..] && first.Trim() is "{" or "[" && second.TrimStart() is ['"', not '$', ..] or ['{', ..];
        var startsWithOutput = isJson || (starts is [{ Kind: ShellLineKind.Output }, ..] && !HasKnownCommand);
        if ((starts.Count == 0 || startsWithOutput) && lines.FindIndex(IsRootPrompt) is >= 0 and var rootPrompt)
        {
            HasRootPrompts = true;
            Lines.AddRange(lines.Where(IsRootPrompt).Select(l => l.TrimStart()[2..]));
            _commandKinds.Add(ShellLineKind.Command);
            Ambiguity = $"the `#` on line {_firstLine + rootPrompt} could be a root prompt or a comment; replace it with `$` to run the command, or "
                + "mark the block with '```sh ignore'";
            return;
        }

        Lines.AddRange(lines);
        // A script for another interpreter does not follow the shell's syntax.
        if (lines.Find(l => l.Length > 0 && !l.StartsWith("# ", StringComparison.Ordinal)) is ['#', '!', ..])
            return;
        IsOutput = startsWithOutput;
        if (starts.FindIndex(s => s.Kind is ShellLineKind.Output or ShellLineKind.Sentence) is >= 0 and var output)
            Ambiguity = $"line {_firstLine + starts[output].Index} looks like output rather than a command; put `$ ` before each command, or mark "
                + "the block with '```sh run' or '```sh ignore'";
        else if (all is [.., { Index: -1 }])
            ReportIncompleteCommand(starts is [.., var last] ? last.Index : 0);
    }

    private static bool IsRootPrompt(string line) =>
        line.TrimStart() is ['#', ' ', .. var command] && ShellLineClassifier.StartsWithKnownProgram(command);

    private void ReadPromptedLines(List<string> lines)
    {
        var isBeforeFirstPrompt = true;
        for (var index = 0; index < lines.Count; index++)
        {
            var line = lines[index];
            if (PromptRegex.Match(line) is { Success: true } prompt)
            {
                if (prompt.Groups["host"].Success)
                    PromptHosts.Add(prompt.Groups["host"].Value);
                index = ReadPromptedCommand(lines, index, prompt.Length);
                isBeforeFirstPrompt = false;
            }
            else if (line.TrimStart().StartsWith("# ", StringComparison.Ordinal))
                Lines.Add(line.TrimStart());
            else if (IsCommandWithoutPrompt(line, isBeforeFirstPrompt))
                Ambiguity ??= $"line {_firstLine + index} looks like a command but has no prompt; add `$ `, or mark the block with '```sh run' if the "
                    + "line is output";
        }
    }

    // Before the first prompt there is no command that could have printed the line.
    private bool IsCommandWithoutPrompt(string line, bool isBeforeFirstPrompt) => isBeforeFirstPrompt
        ? ShellLineClassifier.Classify(line) == ShellLineKind.Command
        : ShellLineClassifier.StartsWithKnownProgram(line) && ShellLineClassifier.HasOption(line);

    /// <summary>Reads a command and its continuation lines. Returns the index of its last line.</summary>
    private int ReadPromptedCommand(List<string> lines, int start, int promptLength)
    {
        var shell = new ShellContinuationTracker();
        var index = start;
        Lines.Add(lines[start][promptLength..]);
        shell.ReadLine(Lines[^1]);
        var hasContinuationPrompts = start + 1 < lines.Count && lines[start + 1].StartsWith(ContinuationPrompt, StringComparison.Ordinal);
        if (hasContinuationPrompts && shell.EndsWithBackslash && lines[start + 1][ContinuationPrompt.Length..].TrimStart() is not ['-' or '|', ..])
            Ambiguity ??= $"the `>` on line {_firstLine + start + 1} could be a prompt or a redirection; remove it, or indent it if it is a redirection";
        while (shell.IsIncomplete && index + 1 < lines.Count)
        {
            var line = lines[++index];
            // Some authors repeat the prompt on every line of a loop.
            if (line.StartsWith("$ ", StringComparison.Ordinal))
                Ambiguity ??= $"line {_firstLine + index} has a prompt, but continues the command on line {_firstLine + start}; remove the prompt, or "
                    + "complete that command";
            Lines.Add(hasContinuationPrompts && line is ">" or ['>', ' ', ..] ? line[Math.Min(ContinuationPrompt.Length, line.Length)..] : line);
            shell.ReadLine(Lines[^1]);
        }

        if (shell.IsIncomplete)
            ReportIncompleteCommand(start);
        return index;
    }

    private void ReportIncompleteCommand(int index) =>
        Ambiguity ??= $"the command on line {_firstLine + index} is incomplete; close its quote, bracket, loop or here-document, or mark the block "
            + "with '```sh run' or '```sh ignore'";

    // Matches `$ `, `% `, `user@host:~$ `, `[root@host ~]# ` and `host:~ # `, with an optional `(venv) ` before them.
    private static BoundedRegex PromptRegex => field ??= new(
        @"^\s{0,40}(\([\w.-]{1,40}\) )?([$%❯]|\[[\w.-]{1,64}@(?<host>[\w.-]{1,100})[^\]]{0,200}\] ?[$#]|[\w.-]{1,64}@(?<host>[\w.-]{1,100})([: ][~/]\S{0,200})? ?[$#%]"
            + @"|(?<host>[a-z][\w.-]{0,100})(:[~/]\S{0,200} ?)?[$#]|[~/][\w./-]{0,200} ?\$)( +|$)", RegexOptions.ExplicitCapture);
}
