using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis.Spelling;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Commands;

/// <summary>Reads a call of <c>find</c> that consists of known tests and ends with one action. The probe never receives the action.</summary>
internal static class FindCallReader
{
    private static readonly FrozenSet<string> Switches = WordSet.FromText("""
        ( ) ! -a -and -o -or -not -daystart -depth -empty -executable -false -ignore_readdir_race -mount -nogroup -nouser -prune -readable -true
        -writable -xdev
        """);

    private static readonly FrozenSet<string> TestsWithValue = WordSet.FromText("""
        -amin -anewer -atime -cmin -cnewer -ctime -gid -group -ilname -iname -inum -ipath -iregex -links -lname -maxdepth -mindepth -mmin -mtime
        -name -newer -newerat -newerct -newermt -path -perm -regex -regextype -samefile -size -type -uid -user -wholename -xtype
        """);

    public static ProbeCall? Read(TypedCall call)
    {
        if (Split(call) is not { } search)
            return null;
        return search.Action switch
        {
            // find refuses this combination, because -delete implies -depth, which disables -prune.
            _ when search.Action.Contains("-delete") && search.Tests.Contains("-prune") => null,
            ["-delete"] => CreateDeletion(search with { Tests = ["-depth", .. search.Tests] }, "found", "d"),
            ["-print", "-delete"] or ["-delete", "-print"] => CreateDeletion(search with { Tests = ["-depth", .. search.Tests] }, "found", "dv"),
            ["-exec" or "-execdir", .. var words, ";" or "+"] when !words.Contains(";") && !words.Contains("+") => ReadExecution(search, words),
            _ => CreateEstimate(search, "act on"),
        };
    }

    /// <summary>Reads a call whose output goes to <c>xargs</c>.</summary>
    public static ProbeCall? ReadPipedSource(TypedCall call) => Split(call) switch
    {
        { Action: [], Tests: [_, ..] } search => CreateEstimate(search with { Tests = ["(", .. search.Tests, ")"] }, "run xargs on"),
        { Action: [] or ["-print" or "-print0"] } search => CreateEstimate(search, "run xargs on"),
        _ => null,
    };

    private static Search? Split(TypedCall call)
    {
        if (call is not { Program: "find", IsPlain: true })
            return null;
        // A wildcard at the start of a word could match a file named -delete, so it is no root.
        var roots = call.Arguments.TakeWhile(word => word.Start is [not ('-' or '(' or ')' or '!' or ','), ..]).ToImmutableArray();
        var words = call.Arguments[roots.Length..].Select(word => word.Literal).OfType<string>().ToImmutableArray();
        if (roots.Length + words.Length < call.Arguments.Length)
            return null;
        var length = 0;
        while (length < words.Length && (Switches.Contains(words[length]) || TestsWithValue.Contains(words[length])))
            length += Switches.Contains(words[length]) ? 1 : 2;
        if (length > words.Length || words[length..] is not ([] or ["-delete" or "-exec" or "-execdir" or "-print" or "-print0" or "-ls", ..]))
            return null;
        return new(roots.IsEmpty ? [ProbeWord.FromText(".")] : roots, words[..length], words[length..]);
    }

    private static ProbeCall ReadExecution(Search search, ImmutableArray<string> words)
    {
        var inner = TypedCall.FromWords([.. words.Select(ProbeWord.FromText)]);
        if (inner is { Program: "rm" } && inner.Parse(FileCallReader.RemoveOptions) is { Operands: [{ Literal: "{}" }] } removal
            && !removal.Has("d", "--dir"))
        {
            var scan = FileCallReader.IsRecursive(removal) ? "found-trees" : "found-files";
            return CreateDeletion(search, scan, removal.Has("v", "--verbose") ? "dv" : "d") with { Mode = string.Join(' ', search.Action) };
        }

        if (inner is null || FileCallReader.Read(inner) is not { Enforcement: MatchEnforcement.Compared } known)
            return CreateEstimate(search, "run a command on");
        if (known.Arguments is not [{ Literal: "entries" or "followed-entries" } flatScan, _, { Literal: "{}" }])
            return CreateEstimate(search, known.Action);
        var followsLinks = flatScan.Literal == "followed-entries";
        return CreateCall(search, known.Action, "found", known.Impacts[0].Kind, followsLinks ? "l" : "");
    }

    private static ProbeCall CreateDeletion(Search search, string scan, string flags)
    {
        var dependencies = HostImpacts.Content | (search.Tests.Contains("-empty") ? HostImpacts.Deletion : HostImpacts.None);
        // Without an age, the search can clear out a service's data, as rm -r does.
        if (!search.Tests.Any(test => test is "-mtime" or "-mmin" or "-atime" or "-amin" or "-ctime" or "-cmin"))
            dependencies |= HostImpacts.Service | HostImpacts.Signal;
        var call = CreateCall(search, "delete", scan, HostImpacts.Deletion, flags);
        return call with
        {
            Enforcement = MatchEnforcement.Limited,
            DependsOn = dependencies,
            Impacts = [.. call.Impacts.Select(impact => impact with { IsCleanup = true })],
        };
    }

    private static ProbeCall CreateEstimate(Search search, string action) =>
        CreateCall(search, action, "found", HostImpacts.Unknown, "") with
        {
            Enforcement = MatchEnforcement.Estimate,
            Impacts = [new(HostImpacts.Unknown)],
        };

    private static ProbeCall CreateCall(Search search, string action, string scan, HostImpacts impact, string flags)
    {
        var call = FileCallReader.CreateCall(action, scan, search.Roots, impact, flags);
        var readsMetadata = search.Tests.Any(test => test is "-perm" or "-user" or "-group" or "-uid" or "-gid" or "-cmin" or "-ctime");
        return call with
        {
            Arguments = [.. call.Arguments, .. search.Tests.Select(ProbeWord.FromText)],
            DependsOn = call.DependsOn | (readsMetadata ? HostImpacts.Metadata : HostImpacts.None),
            IsObvious = false,
        };
    }

    private sealed record Search(ImmutableArray<ProbeWord> Roots, ImmutableArray<string> Tests, ImmutableArray<string> Action);
}
