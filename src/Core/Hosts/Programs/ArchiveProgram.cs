using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Programs;

/// <summary>Reads <c>tar</c> and <c>unzip</c>. Options that name a program to run are not listed.</summary>
internal sealed class ArchiveProgram : IHostProgram
{
    private static readonly Dictionary<string, OptionTable> Tables = new(StringComparer.Ordinal)
    {
        ["tar"] = new(
            "ajJkmopvxz =Cf --extract --file= --directory= --bzip2 --gzip --xz --zstd --verbose --strip-components= --exclude= "
                + "--no-same-owner --same-owner --numeric-owner --preserve-permissions",
            undoOnly: "--wildcards --no-same-permissions --acls --xattrs",
            matchesOnly: "c --create --overwrite"),
        ["unzip"] = new("noq =d", undoOnly: "j"),
    };

    private static readonly HostWord CurrentDirectory = HostWord.FromText(".");

    public IEnumerable<string> Names => Tables.Keys;

    public IEnumerable<HostOperation>? ReadOperations(ProgramCall call, OperationScope scope)
    {
        if (!scope.ReadsTrees || call.HasUnknownArguments)
            return null;
        if (Tables[call.Program].ParseForOperations(SplitBundledOptions(call), scope, out _) is not { } arguments)
            return null;
        var isTar = call.Program == "tar";
        var extracts = isTar ? arguments.Has("x", "--extract") : !arguments.Operands.IsEmpty;
        if (!extracts)
            return null;

        // tar applies a directory only to the members that follow it.
        if (ListDirectories(arguments) is not [var directory] || (isTar && !arguments.Operands.IsEmpty))
            throw new UnsupportedShellException($"{call.Program} with several directories or named members");
        var extraction = new HostOperation(HostOperationKind.Extract, scope.ToPath(directory));
        var archive = arguments.GetValues("f", "--file").Concat(arguments.Operands).FirstOrDefault();
        if (archive is null or { Text: "-" })
            return [extraction];
        return [extraction with { Source = scope.ToPath(archive) }];
    }

    public ProbeCall? ReadMatches(ProgramCall call)
    {
        // Listing a call such as `tar xfC FILE DIRECTORY` would renumber the calls of stored plans.
        var isBundleListed = call.Arguments is [{ Literal: { } letters }, ..] && !letters.Contains('C', StringComparison.Ordinal);
        var words = isBundleListed ? SplitBundledOptions(call) : call.Arguments;
        if (!call.IsPlain || Tables[call.Program].ParseForMatches(words) is not { } arguments)
            return null;
        if (ListDirectories(arguments) is not [{ HasWildcard: false } directory])
            return null;
        if (call.Program == "tar")
            return ReadTarMatches(arguments, directory);
        return arguments.Operands is [var archive] ? CreateExtraction("zip", directory, archive, []) : null;
    }

    private static List<HostWord> ListDirectories(ProgramArguments arguments) =>
        [.. arguments.GetValues("C", "--directory", "d").DefaultIfEmpty(CurrentDirectory)];

    /// <summary>Converts the traditional form, as in <c>tar xzf FILE</c>, in which the values of all letters follow the first word.</summary>
    private static ImmutableArray<HostWord> SplitBundledOptions(ProgramCall call)
    {
        if (call is not { Program: "tar", Arguments: [{ Text: [not '-', ..] letters }, .. var values] })
            return call.Arguments;
        var rest = new Queue<HostWord>(values);
        var options = new List<HostWord>();
        foreach (var letter in letters)
        {
            options.Add(HostWord.FromText($"-{letter}"));
            if (letter is 'f' or 'C' && rest.TryDequeue(out var value))
                options.Add(value);
        }

        return [.. options, .. rest];
    }

    private static ProbeCall? ReadTarMatches(ProgramArguments arguments, HostWord directory)
    {
        if (arguments.GetValues("f", "--file") is not [{ Literal: not "-" } archive])
            return null;
        if (arguments.Has("c", "--create"))
            return CreatePacking(directory, archive, arguments.Operands);
        var filters = arguments.Options
            .Where(option => option.Name is "--strip-components" or "--exclude")
            .GroupBy(option => option.Name, StringComparer.Ordinal)
            .SelectMany(options => options.SelectMany(option => new[] { HostWord.FromText(option.Name), option.Value }));
        List<HostWord> selection = [.. filters, HostWord.FromText("--"), .. arguments.Operands];
        if (!arguments.Has("x", "--extract") || selection.Exists(word => word.Literal is null))
            return null;
        return CreateExtraction("tar", directory, archive, selection);
    }

    /// <summary>Packing only reads its files, so a new one is no reason to ask again.</summary>
    private static ProbeCall CreatePacking(HostWord directory, HostWord archive, ImmutableArray<HostWord> paths) =>
        new("archive", "entries", "match-files", "packed", [directory, .. paths], MatchEnforcement.Estimate)
        {
            Impacts = [new(HostImpacts.Content, archive.PathStart)],
        };

    private static ProbeCall CreateExtraction(string format, HostWord directory, HostWord archive, List<HostWord> selection)
    {
        // The empty word ends the matches of a wildcard, so that none of them becomes an option.
        ImmutableArray<HostWord> words = [HostWord.FromText(format), directory, archive, HostWord.FromText(""), .. selection];
        return new("extract", "entries", "match-files", "archive", words, MatchEnforcement.Compared)
        {
            Impacts = [new(HostImpacts.Content, directory.PathStart)],
            DependsOn = HostImpacts.Content,
            PathStarts = [archive.PathStart],
        };
    }
}
