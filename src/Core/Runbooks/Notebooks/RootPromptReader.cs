using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Pages;

namespace Cavra.Actors.Runbooks.Notebooks;

/// <summary>Decides whether the <c>#</c> at the start of a block's lines is a root prompt or a comment.</summary>
internal static partial class RootPromptReader
{
    private const int MaxPlainWords = 3;

    /// <summary>Returns the commands of a block in which every command follows a <c>#</c> prompt, or null for any other block.</summary>
    /// <param name="isScript">Whether the block is marked as a script. In other blocks, plain words after a command are its output.</param>
    public static string? ReadCommands(List<string> lines, bool isScript)
    {
        var commands = new List<string>();
        var isBeforeData = ForeignCodeDetector.IsConfiguration(lines) || ForeignCodeDetector.IsSql(lines, "");
        var firstCode = lines.Find(l => !ForeignCodeDetector.IsBlankOrComment(l));
        var promptColumn = lines.Find(l => l.Trim().Length > 0)?.IndexOf('#', StringComparison.Ordinal);
        var hasCertainCommand = lines.Exists(IsRootCommand);
        bool? isBeforeCommand = null;
        for (var index = 0; index < lines.Count; index++)
        {
            var line = lines[index];
            var isCommand = isBeforeData
                ? line.IndexOf('#', StringComparison.Ordinal) == promptColumn && PrintsData(line)
                : IsRootCommand(line) || IsLikelyCommand(line, firstCode, hasCertainCommand);
            if (isCommand)
            {
                commands.Add(BlockCommandExtractor.SplitStatements(lines.Skip(index + 1).Prepend(line.TrimStart()[2..])).First());
                index += commands[^1].Count(c => c == '\n');
            }
            else if (!ForeignCodeDetector.IsBlankOrComment(line))
            {
                if (commands.Count == 0 || (!isBeforeData && BlockCommandExtractor.StartsWithProgram(line)))
                    return null;
                var expectsOutput = !isScript && (ShellSyntaxRegex.IsMatch(commands[^1]) || ShellLineClassifier.HasOption(commands[^1]));
                isBeforeCommand ??= IsCommandAfterComment(line, expectsOutput);
            }
        }

        // A comment above a command can also start with the name of a program, as in `# set the namespace`.
        return commands.Count > 0 && isBeforeCommand != true ? string.Join('\n', commands) : null;
    }

    /// <summary>Returns whether a line is recognizably a command after a root prompt.</summary>
    public static bool IsRootCommand(string line) => line.TrimStart() is ['#', ' ', .. var text] && !BlockCommandExtractor.IsProse(text)
        && ShellLineClassifier.Classify(text) switch
        {
            ShellLineKind.Command => !BlockCommandExtractor.StartsWithKeyword(text),
            ShellLineKind.UnknownProgram => !IsRemark(text) && (ShellSyntaxRegex.IsMatch(text) || NumberArgumentRegex.IsMatch(text)),
            _ => false,
        };

    /// <summary>Returns whether a few plain words, such as <c># pvs</c>, are a command. They are if they have nothing to comment on.</summary>
    private static bool IsLikelyCommand(string line, string? firstCode, bool hasCertainCommand)
    {
        if (line.TrimStart() is not ['#', ' ', .. var text] || BlockCommandExtractor.IsProse(text) || IsRemark(text)
            || ShellLineClassifier.Classify(text) is not (ShellLineKind.Command or ShellLineKind.UnknownProgram))
            return false;
        var words = text.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var isProgram = words.Length == 1 || TechnicalNameRegex().IsMatch(words[0]) || ReportCommandRegex.IsMatch(text)
            || (ShellLineClassifier.StartsWithKnownProgram(text) && (words.Length <= MaxPlainWords || ShellLineClassifier.HasOption(text)));
        return isProgram
            && (firstCode is null || hasCertainCommand || ShellLineClassifier.Classify(firstCode) is ShellLineKind.Output or ShellLineKind.Sentence);
    }

    /// <summary>Above YAML, <c># reboot idle workers</c> is a comment, but <c># zpool status</c> is the command that printed it.</summary>
    private static bool PrintsData(string line) => line.TrimStart() is ['#', ' ', .. var text] && !BlockCommandExtractor.IsProse(text)
        && !IsRemark(text) && ShellLineClassifier.Classify(text) is ShellLineKind.Command or ShellLineKind.UnknownProgram
        && !ChangeRegex.IsMatch(text)
        && (ReportCommandRegex.IsMatch(text) || ShellLineClassifier.HasOption(text)
            || (ShellSyntaxRegex.IsMatch(text) && (ShellLineClassifier.StartsWithKnownProgram(text) || text.Trim().Count(c => c == ' ') == 1)));

    private static bool IsRemark(string text) => RemarkRegex.IsMatch(text) || MarkdownSectionClassifier.StartsWithInstruction(text.TrimStart());

    private static bool IsCommandAfterComment(string line, bool expectsOutput) => ShellLineClassifier.Classify(line) switch
    {
        ShellLineKind.Command => !expectsOutput || !line.StartsWith('('),
        ShellLineKind.UnknownProgram => !expectsOutput && line.Trim().Contains(' ', StringComparison.Ordinal) && !BlockCommandExtractor.IsProse(line),
        _ => false,
    };

    // Matches an argument that is a placeholder, a path, a variable, a pipe or a redirection.
    private static BoundedRegex ShellSyntaxRegex => field ??= new(@"\s(<\w[^<>]*>|[~.]{0,2}/\w|""?\$[\w{(]|[|>])", RegexOptions.ExplicitCapture);

    private static BoundedRegex NumberArgumentRegex => field ??= new(@"^\s*\S+ +\d{3,}\s*$", RegexOptions.ExplicitCapture);

    [GeneratedRegex(@"[a-z][-_\d]|(ctl|adm|cli|tool|stat)$|^ls", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex TechnicalNameRegex();

    private static BoundedRegex ReportCommandRegex => field ??= new(
        @"^\s*(\w+ctl|sysctl \w+\.\S+|ls\w*|\S+ (status|info|show|list|get|describe|inspect|version)( \S+){0,3})\s*$", RegexOptions.ExplicitCapture);

    // These programs print no structured data, so above such data they are English words.
    private static BoundedRegex ChangeRegex => field ??= new(
        @"^\s*(reboot|shutdown|kill|killall|pkill|rm|mv|cp|mount|umount|truncate|touch|sleep|wait|timeout|exit|export|source)\b",
        RegexOptions.ExplicitCapture);

    // Matches a first word that starts a comment, or that is the name of the file that the block shows.
    private static BoundedRegex RemarkRegex => field ??= new(
        @"^\s*((outputs?|examples?|results?|responses?|before|after|samples?|expected|config|configuration|default|note|todo|then|now|also|in|on|as|to|where"
            + @"|file|no|nothing|snip|truncated|e\.g\.?|i\.e\.?)(\s|$)|\S+\.(ya?ml|conf|cfg|cnf|ini|toml|json|sql|service|env|log|txt)\s*$|/(etc|var|home)/\S*\s*$)",
        RegexOptions.ExplicitCapture);
}
