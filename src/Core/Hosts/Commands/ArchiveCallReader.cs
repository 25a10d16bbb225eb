using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Commands;

/// <summary>Reads the calls that extract or create an archive. Options that name a program to run are not listed.</summary>
internal static class ArchiveCallReader
{
    private const string TarOptions = "acjJkmopvxz =Cf --create --extract --file= --directory= --bzip2 --gzip --xz --zstd --verbose "
        + "--no-same-owner --same-owner --numeric-owner --overwrite --preserve-permissions --strip-components= --exclude=";

    private static readonly ProbeWord CurrentDirectory = ProbeWord.FromText(".");

    public static ProbeCall? Read(TypedCall call) => call.Program switch
    {
        _ when !call.IsPlain => null,
        "tar" => ReadTar(call),
        "unzip" when call.Parse("noq =d") is { Operands: [var archive] } arguments => CreateExtraction("zip", arguments.GetValues("d"), archive, []),
        _ => null,
    };

    private static ProbeCall? ReadTar(TypedCall call)
    {
        // In the traditional form, the values of all letters follow the first word.
        if (call.Arguments is [{ Literal: [not '-', ..] letters }, .. var rest] && !letters.Contains('C', StringComparison.Ordinal))
            call = call with { Arguments = [ProbeWord.FromText("-" + string.Concat(letters.OrderBy(letter => letter == 'f'))), .. rest] };
        if (call.Parse(TarOptions) is not { } arguments || arguments.GetValues("f", "--file") is not [{ Literal: not "-" } archive])
            return null;
        var directories = arguments.GetValues("C", "--directory");
        if (arguments.Has("c", "--create"))
            return directories is [] or [{ HasWildcard: false }] ? CreatePacking(directories, archive, arguments.Operands) : null;
        var selection = arguments.Options.Where(option => option.Key is "--strip-components" or "--exclude")
            .SelectMany(option => option.SelectMany(value => new[] { ProbeWord.FromText(option.Key), value }))
            .Append(ProbeWord.FromText("--")).Concat(arguments.Operands).ToList();
        var isKnown = arguments.Has("x", "--extract") && selection.TrueForAll(word => word.Literal is not null);
        return isKnown ? CreateExtraction("tar", directories, archive, selection) : null;
    }

    /// <summary>Packing only reads its files, so a new one is no reason to ask again.</summary>
    private static ProbeCall CreatePacking(List<ProbeWord> directories, ProbeWord archive, ImmutableArray<ProbeWord> paths) =>
        new("archive", "entries", "match-files", "packed", [directories.FirstOrDefault(CurrentDirectory), .. paths], MatchEnforcement.Estimate)
        {
            Impacts = [new(HostImpacts.Content, archive.PathStart)],
        };

    private static ProbeCall? CreateExtraction(string format, List<ProbeWord> directories, ProbeWord archive, List<ProbeWord> selection)
    {
        if (directories is not ([] or [{ HasWildcard: false }]))
            return null;
        var directory = directories.FirstOrDefault(CurrentDirectory);
        // The empty word ends the matches of a wildcard, so that none of them becomes an option.
        ImmutableArray<ProbeWord> words = [ProbeWord.FromText(format), directory, archive, ProbeWord.FromText(""), .. selection];
        return new("extract", "entries", "match-files", "archive", words, MatchEnforcement.Compared)
        {
            Impacts = [new(HostImpacts.Content, directory.PathStart)],
            DependsOn = HostImpacts.Content,
            PathStarts = [archive.PathStart],
        };
    }
}
