using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis.Spelling;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Programs;

/// <summary>Reads a call of <c>find</c> that consists of known tests and ends with one action. The probe never receives the action.</summary>
internal sealed class FindProgram : IHostProgram
{
    private static readonly FrozenSet<string> Switches = WordSet.FromText("""
        ( ) ! -a -and -o -or -not -daystart -depth -empty -executable -false -ignore_readdir_race -mount -nogroup -nouser -prune -readable -true
        -writable -xdev
        """);

    private static readonly FrozenSet<string> TestsWithValue = WordSet.FromText("""
        -amin -anewer -atime -cmin -cnewer -ctime -gid -group -ilname -iname -inum -ipath -iregex -links -lname -maxdepth -mindepth -mmin -mtime
        -name -newer -newerat -newerct -newermt -path -perm -regex -regextype -samefile -size -type -uid -user -wholename -xtype
        """);

    /// <summary>The tests with which a change of permissions can be undone.</summary>
    private static readonly FrozenSet<string> UndoableTests =
        WordSet.FromText("-group -iname -maxdepth -mindepth -mmin -mtime -name -path -perm -size -type -user");

    public IEnumerable<string> Names => ["find", "xargs"];

    /// <summary>Reads a search that changes permissions as a change of its whole trees.</summary>
    public IEnumerable<HostOperation>? ReadOperations(ProgramCall call, OperationScope scope)
    {
        if (call.Program != "find" || !scope.ReadsTrees || call.HasUnknownArguments)
            return null;
        var roots = call.Arguments.TakeWhile(word => word.Text is not (['-', ..] or "!" or "(")).ToList();
        var rest = call.Arguments.Skip(roots.Count).Select(word => word.Text).ToList();
        if (rest is not [.. var tests, "-exec", ("chmod" or "chown" or "chgrp") and var program, [not '-', ..], "{}", "+" or ";"])
            return null;
        var pairs = tests.Chunk(2).ToList();
        if (roots.Count == 0 || !pairs.TrueForAll(pair => pair.Length == 2 && UndoableTests.Contains(pair[0])))
            return null;

        // These programs follow a link that find passes to them.
        if (!pairs.Exists(pair => pair is ["-type", "f" or "d"]))
            return null;
        var kind = program == "chmod" ? HostOperationKind.ChangeMode : HostOperationKind.ChangeOwner;
        return roots.Select(root => new HostOperation(kind, scope.ToPath(root)) { Switches = "R", FollowsLink = FileProgram.EntersLink(root) });
    }

    public ProbeCall? ReadMatches(ProgramCall call)
    {
        if (call.Program == "xargs")
            return ReadPipedSearch(Split(call.Producer?.SkipEnvironment()));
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

    /// <summary>Reads a search whose output goes to <c>xargs</c>.</summary>
    private static ProbeCall? ReadPipedSearch(Search? search)
    {
        if (search is not { Action: [] or ["-print" or "-print0"] })
            return null;
        if (search is { Action: [], Tests: [_, ..] })
            search = search with { Tests = ["(", .. search.Tests, ")"] };
        return CreateEstimate(search, "run xargs on") with { ListsProducer = true };
    }

    private static Search? Split(ProgramCall? call)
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
        return new(roots.IsEmpty ? [HostWord.FromText(".")] : roots, words[..length], words[length..]);
    }

    private static ProbeCall ReadExecution(Search search, ImmutableArray<string> words)
    {
        if (words is not [var name, .. var arguments])
            return CreateEstimate(search, "run a command on");
        var inner = new ProgramCall(HostWord.FromText(name), [.. arguments.Select(HostWord.FromText)]);
        var program = HostPrograms.Find(inner) as FileProgram;
        if (program is RemoveProgram && program.ParseForMatches(inner) is { Operands: [{ Literal: "{}" }] } removal && !removal.Has("d", "--dir"))
        {
            var scan = removal.IsRecursive ? "found-trees" : "found-files";
            var flags = removal.Has("v", "--verbose") ? "dv" : "d";
            return CreateDeletion(search, scan, flags) with { Mode = string.Join(' ', search.Action) };
        }

        if (program?.ReadMatches(inner) is not { Enforcement: MatchEnforcement.Compared } known)
            return CreateEstimate(search, "run a command on");
        if (known.Arguments is not [{ Literal: "entries" or "followed-entries" } flatScan, _, { Literal: "{}" }])
            return CreateEstimate(search, known.Action);
        var followsLinks = flatScan.Literal == "followed-entries";
        var listing = CreateCall(search, known.Action, "found", known.Impacts[0].Kind, followsLinks ? "l" : "");
        return listing with { PerFile = ReadPerFileCommand(search, words) };
    }

    /// <summary>Each start can change what a later test finds, so only a search whose program leaves directories in place is converted.</summary>
    private static PerFileCommand? ReadPerFileCommand(Search search, ImmutableArray<string> words)
    {
        if (search.Action[0] != "-exec" || words is not [.. var before, "{}"] || before.Any(word => word.Contains("{}", StringComparison.Ordinal)))
            return null;
        if (Path.GetFileName(before[0]) == "rmdir")
            return null;
        return new([.. before.Select(HostWord.FromText)], []) { RunsSeparately = search.Action[^1] == ";" };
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
            EmptiesDirectory = search.Tests.All(test => test is (not ['-', ..]) or "-depth" or "-maxdepth" or "-mindepth" or "-type" or "-xdev"),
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
        var call = FileProgram.CreateListing(action, scan, search.Roots, impact, flags);
        var readsMetadata = search.Tests.Any(test => test is "-perm" or "-user" or "-group" or "-uid" or "-gid" or "-cmin" or "-ctime");
        return call with
        {
            Arguments = [.. call.Arguments, .. search.Tests.Select(HostWord.FromText)],
            DependsOn = call.DependsOn | (readsMetadata ? HostImpacts.Metadata : HostImpacts.None),
            IsObvious = false,
        };
    }

    private sealed record Search(ImmutableArray<HostWord> Roots, ImmutableArray<string> Tests, ImmutableArray<string> Action);
}
