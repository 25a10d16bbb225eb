using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.SensitiveReads;

/// <summary>Finds the files that a command prints without naming them: through wildcards, recursion, or another program's list.</summary>
internal sealed class PrintedSearchFinder
{
    private readonly PolicyQuestion _question;
    private readonly CommandAnalysisResult _facts;
    private readonly ScriptPathResolver _paths;
    private readonly List<AnalyzedCommand> _commands;
    private readonly CredentialPathMatcher _matcher;
    private readonly bool _hasOwnPatterns;
    private readonly bool _leavesHost;

    private PrintedSearchFinder(PolicyQuestion question, CommandAnalysisResult facts, PolicyData data)
    {
        _question = question;
        _facts = facts;
        _paths = new ScriptPathResolver(question.Command, facts, question.WorkingDirectory, isOnHosts: true);
        _commands = [.. facts.Commands.Where(command => !command.HasVariants)];
        _matcher = PlanningScope.GetOrCompute(data.CredentialFiles, () => new CredentialPathMatcher(data.CredentialFiles), _ => 0);
        _hasOwnPatterns = !data.OwnCredentialFiles.IsEmpty;
        _leavesHost = _commands.Exists(EntersOtherFileSystem);
    }

    /// <summary>What the host can check before the command starts.</summary>
    public List<PrintedSearch> Searches { get; } = [];

    /// <summary>Whether it could also print credential files, unmasked, from a place that the host cannot check.</summary>
    public bool HasUncheckedSearch { get; private set; }

    /// <exception cref="CommandAnalysis.Proof.UnsupportedShellException">The script has too many possible paths to check.</exception>
    public static PrintedSearchFinder Find(PolicyQuestion question, CommandAnalysisResult facts, PolicyData data)
    {
        var finder = new PrintedSearchFinder(question, facts, data);
        // The only read of tar lists names.
        foreach (var command in finder._commands.Where(command => FileOperandCatalog.IsPrinter(command.Program) && command.Program != "tar"))
            finder.AddPrinter(command);
        return finder;
    }

    private static bool EntersOtherFileSystem(AnalyzedCommand command) => command.Program is "ssh" or "nsenter" or "chroot"
        || (!FileOperandCatalog.IsPrinter(command.Program) && command.Arguments.Any(word => word.Text == "exec"));

    private static bool IsWhollyUnknown(PathPattern path) =>
        !path.IsAbsolute && path.Names.All(name => NamePattern.GetShortestName(name).Length == 0);

    private static bool IsComputed(ShellWord word) => word.Dynamic && word.Source is not { HasPattern: true, Expansions: [] };

    private static bool HasLetter(AnalyzedCommand command, string letters) =>
        command.Arguments.Any(word => word.Text is ['-', _, ..] && word.Text.AsSpan().ContainsAny(letters));

    private static ImmutableArray<string> ListTests(GrepCall? grep) => grep is null ? [] : [.. grep.DirectoryTests, .. grep.NameTests];

    private void AddPrinter(AnalyzedCommand command)
    {
        var grep = GrepCall.ParseWithAnyPattern(command);
        var diff = DiffCall.Parse(command);
        if (grep?.HasAnyOption("lLcq") == true || diff is { IsBrief: true })
            return;
        var isRecursive = FileOperandCatalog.IsRecursive(command);
        var operands = grep?.Files ?? diff?.Files ?? FileOperandCatalog.SplitArguments(command).Operands;
        var search = new PrintedSearch(new("", isRecursive, diff is null ? ListTests(grep) : [.. diff.NameTests], grep?.MatchArguments ?? []))
        {
            FollowsLinks = grep?.HasAnyOption("R") ?? true,
            NamesFiles = isRecursive && NamedOutputRule.KeepsNames(command, _question.Command, _facts),
        };
        var compared = diff is { Files.Count: 2 } ? operands.Select(FindOnlyPath).ToList() : null;
        if (operands.Count == 0 && FileOperandCatalog.DefaultsToWorkingDirectory(command))
            operands = [new ShellWord(".")];
        // Most calls of diff compare two files.
        var entersDirectories = isRecursive && (command.Program != "diff" || HasLetter(command, "r"));
        foreach (var (index, operand) in operands.Index())
            AddOperand(operand, search with { ComparedPath = compared?[index] is null ? null : compared[1 - index] }, entersDirectories);
        if (operands.Exists(IsComputed))
            _commands.FindAll(FileOperandCatalog.ListsFiles).ForEach(lister => AddListed(lister, search));
    }

    /// <summary>Returns null unless the word names exactly one path. A relative path is taken to start in the script's last directory.</summary>
    private string? FindOnlyPath(ShellWord word) =>
        !word.Dynamic && _paths.Resolve(word).LastOrDefault() is { IsAbsolute: true } path ? ScriptPathResolver.ToHostPath(path) : null;

    /// <summary>Adds the files that one program lists and another prints.</summary>
    private void AddListed(AnalyzedCommand lister, PrintedSearch reader)
    {
        var (roots, tests) = FileOperandCatalog.SplitListing(lister);
        var grep = GrepCall.ParseWithAnyPattern(lister);
        var matches = reader.Files.Grep.IsEmpty && grep?.HasAnyOption("L") == false ? grep.MatchArguments : reader.Files.Grep;
        var listsOneLevel = lister.Program == "ls" ? !HasLetter(lister, "aAR") : !FileOperandCatalog.IsRecursive(lister);
        if (grep is not null)
            tests = ListTests(grep);
        else if (listsOneLevel)
            tests = ["-maxdepth", "1", "!", "-name", ".*"];
        var files = new FileSearch("", IsRecursive: grep is null || !listsOneLevel, tests, matches);
        // A listed directory is then read whole.
        if (reader.Files.IsRecursive)
            files = reader.Files;
        var search = new PrintedSearch(files) { FollowsLinks = reader.Files.IsRecursive || HasLetter(lister, "LR") };
        foreach (var root in roots.DefaultIfEmpty(new ShellWord(".")))
            AddOperand(root, search, entersDirectories: reader.Files.IsRecursive || !listsOneLevel);
    }

    private void AddOperand(ShellWord operand, PrintedSearch search, bool entersDirectories)
    {
        var isOtherHome = operand.Text is ['~', not '/', ..];
        foreach (var path in _paths.Resolve(operand).Where(path => (search.Files.IsRecursive || path.HasWildcard) && !IsWhollyUnknown(path)))
        {
            if (path.IsAbsolute && !path.Names.Any(ScriptPathResolver.HasPlaceholder) && !isOtherHome && !_leavesHost)
                Searches.Add(search with { Files = search.Files with { Path = ScriptPathResolver.ToHostPath(path) } });
            else if ((entersDirectories || path.Names is [.., "*"]) && path.Names is not ["var", "log", ..] && !SelectsOtherNames(search))
                HasUncheckedSearch |= !search.NamesFiles || _hasOwnPatterns;
        }
    }

    /// <summary>Returns whether the search reads only names such as <c>*.log</c>, which suggest no credential file.</summary>
    private bool SelectsOtherNames(PrintedSearch search)
    {
        string[] tests = ["", "", .. search.Files.Tests, ""];
        var names = Enumerable.Range(2, search.Files.Tests.Length)
            .Where(index => tests[index - 1] == "-name" && tests[index - 2] != "!" && tests[index + 1] != "-prune")
            .Select(index => tests[index]).ToList();
        return names.Count > 0
            && names.TrueForAll(name =>
                char.IsLetterOrDigit(name.LastOrDefault()) && !_matcher.Matches(PathPattern.Root.Append(name), isRecursive: false));
    }
}
