using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.SensitiveReads;

/// <summary>
/// Converts the words of a command to the paths that they can name. The order of commands is ignored, so a relative path is resolved in
/// every directory that the script changes to.
/// </summary>
internal sealed class ScriptPathResolver
{
    /// <summary>Stands for text that is known only at run time.</summary>
    private const char Unknown = '\0';

    private const string DefaultDirectory = "/work";
    private const int MaxDirectories = 64;
    private const int MaxPathLength = 4096;
    private const int MaxValues = 256;

    private static readonly PathPattern[] Homes = [PathPattern.Root.Append("root"), PathPattern.Root.Append("home/user")];

    private readonly StrictShellParseResult? _script;
    private readonly ShellWordExpander? _expander;
    private readonly List<PathPattern> _directories;
    private readonly string[] _placeholders;
    private readonly int _leftDirectoryCount;

    /// <exception cref="UnsupportedShellException">The script has too many possible paths to check.</exception>
    public ScriptPathResolver(StepCommand command, CommandAnalysisResult facts, string? workingDirectory, bool isOnHosts)
    {
        _script = command.Shell ? TryParse(AdHocScript.ToAnalyzedText(command.Argv[0])) : null;
        _expander = _script is null ? null : new ShellWordExpander(_script, DeclaredCredentials.None);
        _placeholders = [.. facts.Commands.Where(c => c.Program == "xargs").Select(c => XargsInvocation.Parse(c.Arguments)?.Placeholder)
            .OfType<string>().Where(text => text.Length > 0).Append("{}")];
        // On hosts, the default stands for the login user's home directory.
        _directories = [.. Homes];
        if (!isOnHosts || workingDirectory is not (null or DefaultDirectory))
            _directories = [.. Resolve(workingDirectory ?? DefaultDirectory)];
        var initialCount = _directories.Count;
        foreach (var directory in facts.Commands.SelectMany(FindDirectoryArguments))
        {
            _directories = [.. _directories.Concat(Resolve(directory)).DistinctBy(path => path.ToString())];
            if (_directories.Count > MaxDirectories)
                throw new UnsupportedShellException("too many directories");
        }

        // Otherwise `cd /var/log && grep -r x .` would count as a read of the home directory.
        if (facts.Commands.FirstOrDefault(c => c.Origin != CommandOrigin.StepShell && c.Program is not ("set" or "export"))
            is { Program: "cd", Arguments: [{ Dynamic: false, Text: ['/', ..] }] })
            _leftDirectoryCount = _directories.Count > initialCount ? initialCount : 0;
    }

    /// <summary>The directories that a command without a file operand may be run in.</summary>
    public IEnumerable<PathPattern> WorkingDirectories => _directories.Skip(_leftDirectoryCount);

    /// <summary>Returns the paths of the script's input redirections.</summary>
    public IEnumerable<PathPattern> ListRedirectedInputs() => (_script?.InputFiles ?? []).SelectMany(word => CombineParts(word.Pieces.Select(
        piece => piece.Kind switch
        {
            ShellWordPieceKind.Literal => [piece.Text.Replace(']', '*')],
            ShellWordPieceKind.Pattern or ShellWordPieceKind.Number => ["*"],
            ShellWordPieceKind.Variable => GetValues(piece.Text),
            _ => [$"{Unknown}"],
        }))).SelectMany(Resolve);

    /// <summary>Returns the path for a <see cref="FileSearch"/>, in which <c>~</c> is the login user's home directory.</summary>
    public static string ToHostPath(PathPattern path) =>
        path.Names is ["home", "user", ..] ? string.Join('/', path.Names.Skip(2).Prepend("~")) : path.ToString();

    /// <summary>Returns whether the text has the name that stands in a plan for a value from an earlier step.</summary>
    public static bool HasPlaceholder(string text) => PlaceholderRegex.IsMatch(text);

    public IEnumerable<PathPattern> Resolve(ShellWord word) => ListTexts(word).SelectMany(Resolve);

    /// <summary>Returns the paths within an argument, as in <c>--file=PATH</c>, <c>-fPATH</c>, <c>@PATH</c> or <c>HEAD:PATH</c>.</summary>
    public IEnumerable<PathPattern> ResolveEmbedded(ShellWord word) => ListTexts(word).Where(text => !UrlRegex.IsMatch(text))
        .SelectMany(FindEmbeddedPaths).Where(text => text.Length > 0).SelectMany(Resolve);

    private static string[] FindEmbeddedPaths(string text) => text is ['-', not '-', _, ..]
        ? [text[2..], text[Math.Max(text.IndexOf('/', StringComparison.Ordinal), 2)..]]
        : text.Split('=', '@', ':')[1..];

    private IEnumerable<PathPattern> Resolve(string text)
    {
        if (text.Length > MaxPathLength)
            throw new UnsupportedShellException("a very long argument");
        if (UrlRegex.IsMatch(text))
            return [];
        return ExpandBraces(BracketRegex.Replace(text, "?")).SelectMany(path =>
        {
            var rest = path.Replace(Unknown, '*');
            var afterFirstName = rest.IndexOf('/', StringComparison.Ordinal) is var slash and >= 0 ? rest[slash..] : "";
            return path switch
            {
                ['/', ..] => [PathPattern.Root.Append(rest)],
                ['~', ..] => Homes.Select(home => home.Append(afterFirstName)),
                [Unknown, ..] => [PathPattern.UnknownDirectory.Append(afterFirstName.Length > 0 ? afterFirstName : rest)],
                "." or "./" or "*" => WorkingDirectories.Select(directory => directory.Append(rest)),
                _ => _directories.Select(directory => directory.Append(rest)),
            };
        });
    }

    /// <summary>Returns the texts that a word can have, with the known values of its variables.</summary>
    public IEnumerable<string> ListTexts(ShellWord word) => ExpandVariables(word).Select(text => !word.Dynamic ? text
        : _placeholders.Aggregate(text, (result, placeholder) => result.Replace(placeholder, $"{Unknown}", StringComparison.Ordinal)));

    private List<string> ExpandVariables(ShellWord word)
    {
        if (word.Source?.Expansions is not { Count: > 0 } expansions)
            return [word.Dynamic ? MarkUnknownParts(word) : word.Text];
        var parts = new List<string[]>();
        var copied = 0;
        foreach (var expansion in expansions)
        {
            parts.Add([word.Text[copied..expansion.Offset]]);
            parts.Add(expansion is { Name: { } name, Operator: "", Subscript: null, IsIndirect: false } ? GetValues(name) : [$"{Unknown}"]);
            copied = expansion.Offset;
        }

        parts.Add([word.Text[copied..]]);
        return CombineParts(parts);
    }

    /// <summary>Marks where the unknown text of a word belongs, for words that the analysis has assembled from other words.</summary>
    private static string MarkUnknownParts(ShellWord word) => word.Text switch
    {
        "" => $"{Unknown}",
        var text when word.Source is not null => text,
        var text => text.Replace("//", "/*/", StringComparison.Ordinal) + (text.EndsWith('/') ? "*" : ""),
    };

    private string[] GetValues(string name)
    {
        if (_script?.Assignments.Exists(assignment => assignment.Name == name) != true)
            return name switch { "HOME" => ["~"], "PWD" => ["."], _ => [$"{Unknown}"] };
        // Only the start of a computed value is known, and the proof gives the start "0" to a value that can be any name.
        return [.. _expander!.GetAssignedValues(name).Select(value => !value.Dynamic ? value.Text : value.Text.TrimEnd('0') + Unknown)];
    }

    private static List<string> CombineParts(IEnumerable<string[]> parts) => parts.Aggregate((List<string>)[""], (texts, values) =>
        texts.Count * values.Length <= MaxValues
            ? [.. texts.SelectMany(text => values.Select(value => text + value))]
            : throw new UnsupportedShellException("too many combinations of values"));

    private static List<string> ExpandBraces(string text) => BraceRegex.IsMatch(text)
        ? CombineParts(BraceRegex.Split(text).Select((part, index) => index % 2 == 0 ? [part] : part.Split(',')))
        : [text];

    private static IEnumerable<ShellWord> FindDirectoryArguments(AnalyzedCommand command) => command.Program switch
    {
        "cd" or "pushd" => command.Arguments.Where(word => word.Text is not ['-', ..]).Take(1),
        "find" when command.Arguments.Any(word => word.Text == "-execdir") => [new ShellWord("", Dynamic: true)],
        "tar" or "git" or "env" => command.Arguments.Skip(1).Where((_, index) => command.Arguments[index].Text is "-C" or "--directory" or "--chdir"),
        "docker" or "podman" => command.Arguments.Skip(1).Where((_, index) => command.Arguments[index].Text is "-w" or "--workdir")
            .Concat(command.Arguments.Where(word => word.Text.StartsWith("--workdir=", StringComparison.Ordinal))
                .Select(word => new ShellWord(word.Text["--workdir=".Length..], word.Dynamic))),
        _ => [],
    };

    private static StrictShellParseResult? TryParse(string script)
    {
        try
        {
            return StrictShellParser.Parse(script, ShebangInterpreter.FromScript(script)?.Program == "bash");
        }
        catch (UnsupportedShellException)
        {
            return null;
        }
    }

    private static BoundedRegex PlaceholderRegex => field ??= new(@"steps\.[\w-]+\.\w|run\.timestamp", limitMs: 5000);

    private static BoundedRegex UrlRegex => field ??= new(@"^(?!file:)[a-z]+://", limitMs: 5000);

    private static BoundedRegex BracketRegex => field ??= new(@"\[[^\[\]/]+\]", limitMs: 5000);

    private static BoundedRegex BraceRegex => field ??= new(@"\{(?<choices>[^{},]*,[^{}]*)\}", RegexOptions.ExplicitCapture, limitMs: 5000);
}
