using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Programs;

/// <summary>A call that treats each match on its own, so that it can run on the approved matches and leave out the others.</summary>
/// <param name="Before">The program and the words that precede the paths.</param>
/// <param name="After">The words that follow the paths.</param>
internal sealed record PerFileCommand(ImmutableArray<HostWord> Before, ImmutableArray<HostWord> After)
{
    /// <summary>Whether the program starts once for each path and its failures are ignored, as with <c>find -exec ... ;</c>.</summary>
    public bool RunsSeparately { get; init; }

    /// <summary>Returns null unless the paths are adjacent wildcards, and all other words are plain text.</summary>
    public static PerFileCommand? FromCall(ProgramCall call, ImmutableArray<HostWord> paths)
    {
        var before = call.Arguments.TakeWhile(word => !word.HasWildcard).ToList();
        var after = call.Arguments.Skip(before.Count + paths.Length).ToList();
        var areAdjacent = call.Arguments.Skip(before.Count).Take(paths.Length).SequenceEqual(paths);
        if (paths.IsEmpty || !areAdjacent || !paths.All(path => path.HasWildcard) || before.Concat(after).Any(word => word.Literal is null))
            return null;
        return new([call.Name, .. before], [.. after]);
    }

    /// <summary>Converts a listing to a call of the functions in <c>match-each.sh</c>.</summary>
    public ProbeCall Limit(ProbeCall listing) => listing with
    {
        Script = "match-each",
        SharedScript = listing.Script,
        Function = "each",
        Arguments =
        [
            HostWord.FromText(RunsSeparately ? "separately" : "together"), FormatCount(Before), FormatCount(After), .. Before, .. After,
            HostWord.FromText(listing.Function), .. listing.Arguments,
        ],
        Enforcement = MatchEnforcement.Limited,
        HasOnlyTrees = false,
        PlacesFiles = listing.Function == "placed",
        Programs = ProgramSet.PerFile,
    };

    private static HostWord FormatCount(ImmutableArray<HostWord> words) => HostWord.FromText(words.Length.ToString(CultureInfo.InvariantCulture));
}
