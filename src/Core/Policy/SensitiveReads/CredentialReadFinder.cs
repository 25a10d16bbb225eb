using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.SensitiveReads;

/// <summary>
/// Finds commands that can print a well-known credential file. It judges paths as they are written, so it cannot see symbolic links or
/// copies. File permissions remain the protection against a determined user.
/// </summary>
internal sealed class CredentialReadFinder
{
    public const string UnknownFile = "a file whose name is known only at run time";

    private const string UncheckedFiles = "all files in a container or in a directory that is known only at run time";
    private const int MaxPathLength = 80;

    private readonly CommandAnalysisResult _facts;
    private readonly CredentialPathMatcher _matcher;
    private readonly ScriptPathResolver _paths;
    private List<FileSearch>? _searches;
    private bool _readsUnknownFile;
    private bool _hasComputedName;

    private CredentialReadFinder(PolicyQuestion question, CommandAnalysisResult facts, PolicyData data)
    {
        (_facts, _matcher) = (facts, data.CredentialMatcher);
        _paths = new ScriptPathResolver(question.Command, facts, question.WorkingDirectory, question.IsOnHosts);
    }

    /// <summary>Describes what the command reads that may contain credentials. Returns null if there is nothing.</summary>
    /// <param name="searches">If given, receives the printed files for the host to check. Directories and wildcards are then not judged.</param>
    public static string? FindRead(PolicyQuestion question, CommandAnalysisResult facts, PolicyData data, List<FileSearch>? searches = null)
    {
        try
        {
            var read = new CredentialReadFinder(question, facts, data) { _searches = searches }.FindRead();
            if (read is not null || searches is not null || !question.IsOnHosts)
                return read;
            return PrintedSearchFinder.Find(question, facts, data).HasUncheckedSearch ? UncheckedFiles : null;
        }
        catch (UnsupportedShellException)
        {
            return "more files than Cavra can check";
        }
    }

    private string? FindRead() =>
        FindPrinted(_paths.ListRedirectedInputs().Select(NoteIfUnknown), new("", IsRecursive: false, [], []))
        ?? _facts.Commands.Select(FindRead).FirstOrDefault(found => found is not null)
        ?? (_readsUnknownFile ? FindSourceOfNames() : _hasComputedName ? FindMention(isListingRead: false) : null);

    private string? FindRead(AnalyzedCommand command)
    {
        if (command.Program == "getent" && command.Arguments.Any(word => word.Text is "shadow" or "gshadow"))
            return "the shadow database";
        if (RuntimeSecretDetector.FindRead(command.Program, command.Arguments.SelectMany(_paths.ListTexts)) is { } read)
            return read;
        if (ContainerSecretDetector.ShowsEnvironment(command, _facts))
            return "the environment of a container";
        if (!FileOperandCatalog.CanPrint(command))
            return null;
        var grep = GrepCall.Parse(command);
        if (grep is { ListsNames: true })
            return FindMatch(grep.Files.SelectMany(_paths.Resolve).Where(path => !path.HasWildcard), isRecursive: false);
        var isPrinter = FileOperandCatalog.IsPrinter(command.Program);
        var (operands, options) = FileOperandCatalog.SplitArguments(command);
        operands = grep?.Files ?? operands;
        _hasComputedName |= isPrinter && operands.Exists(word => word.Dynamic && word.Source is not { HasPattern: true, Expansions: [] });
        var search = new FileSearch("", FileOperandCatalog.IsRecursive(command), grep?.NameTests ?? [], grep?.MatchArguments ?? []);
        if (isPrinter && FindPrinted(ListOperandPaths(command, operands).Select(NoteIfUnknown), search) is { } printed)
            return printed;
        var paths = (isPrinter ? [] : ListOperandPaths(command, operands))
            .Concat(operands.Concat(options).SelectMany(_paths.ResolveEmbedded))
            .Concat(FileOperandCatalog.ListSedIncludes(command).SelectMany(_paths.Resolve));
        // Programs such as smartctl inspect a disk without printing its content.
        return FindMatch(paths.Where(path => isPrinter || path.Names is not ["dev", ..]), FileOperandCatalog.IsRecursive(command));
    }

    /// <summary>
    /// A file name that is computed at run time is accepted only if the script lists files, and neither those directories nor any other
    /// path that it mentions contain credentials. This keeps <c>tail "$(ls -t /var/log/app/* | head -1)"</c> from asking.
    /// </summary>
    private string? FindSourceOfNames() => _facts.Commands.Any(FileOperandCatalog.ListsFiles) ? FindMention(isListingRead: true) : UnknownFile;

    /// <summary>Finds a credential file among the operands of all commands, because any of them could pass its name on.</summary>
    private string? FindMention(bool isListingRead) => _facts.Commands
        .Select(command => FindMention(command, isListingRead && FileOperandCatalog.ListsFiles(command)))
        .FirstOrDefault(found => found is not null);

    private string? FindMention(AnalyzedCommand command, bool isListed)
    {
        var paths = ListOperandPaths(command, FileOperandCatalog.SplitArguments(command).Operands);
        if (!isListed || _searches is null)
            return FindMatch(paths, isListed);
        var (roots, tests) = FileOperandCatalog.SplitListing(command);
        // A listed directory can be read whole.
        if (_facts.Commands.Any(other => other.Program != "find" && FileOperandCatalog.IsRecursive(other)))
            tests = [];
        return FindPrinted(ListOperandPaths(command, roots), new("", IsRecursive: true, tests, []));
    }

    private string? FindPrinted(IEnumerable<PathPattern> paths, FileSearch search)
    {
        if (_searches is null)
            return FindMatch(paths, search.IsRecursive);
        var all = paths.ToList();
        var open = all.FindAll(path => path.IsAbsolute && (search.IsRecursive || path.HasWildcard));
        _searches.AddRange(open.Select(path => search with { Path = ScriptPathResolver.ToHostPath(path) }));
        var named = all.Where(path => path.IsAbsolute).Except(open);
        _searches.AddRange(named.Select(path => new FileSearch(ScriptPathResolver.ToHostPath(path), IsRecursive: false, [], [])));
        if (all.Exists(path => path is { IsAbsolute: false, Names: not ["*"] } && (search.IsRecursive || path.HasWildcard)))
            return UnknownFile;
        return FindMatch(all.Where(path => !path.IsAbsolute || !path.HasWildcard), isRecursive: false);
    }

    private IEnumerable<PathPattern> ListOperandPaths(AnalyzedCommand command, List<ShellWord> operands) =>
        (operands.Count == 0 && FileOperandCatalog.DefaultsToWorkingDirectory(command))
            || (command.Program == "find" && command.Arguments is [{ Text: ['-', _, _, ..] or "(" or "!" }, ..])
            ? _paths.WorkingDirectories.Concat(operands.SelectMany(_paths.Resolve))
            : operands.SelectMany(_paths.Resolve);

    private PathPattern NoteIfUnknown(PathPattern path)
    {
        _readsUnknownFile |= !path.IsAbsolute && path.Names.All(name => NamePattern.GetShortestName(name).Length == 0);
        return path;
    }

    private string? FindMatch(IEnumerable<PathPattern> paths, bool isRecursive)
    {
        if (paths.FirstOrDefault(path => _matcher.Matches(path, isRecursive))?.ToString() is not { } text)
            return null;
        return string.Concat(text.Take(MaxPathLength).Select(c => char.IsControl(c) ? '?' : c));
    }
}
