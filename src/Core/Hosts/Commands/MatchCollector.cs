using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Hosts.Programs;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Commands;

/// <summary>Puts the listings of a command's calls in order, and finds those that an earlier part of the command can disturb.</summary>
internal sealed class MatchCollector(HostCommand command, ProgramSet programs, bool isInner)
{
    // The script that a host receives must fit in one environment variable.
    private const int MaxScriptLength = 16 * 1024;
    private const int MaxCalls = 32;

    private readonly List<ProbeCall> _calls = [];
    private readonly List<HostImpact> _impacts = [];
    private readonly string _text = command.Text;

    /// <summary>The code that enters the current directory, or null if that is unknown.</summary>
    private string? _enterDirectory = "";

    /// <summary>The current directory as a path of <see cref="PathPatternReader"/>, or null if it is unknown.</summary>
    private string? _directory = isInner ? null : PathPatternReader.StartDirectory;
    private bool _isDirectoryConditional;
    private bool _hasOtherChanges;
    private bool _hasUnreadableShell;

    private string? KnownDirectory => _enterDirectory is null ? null : _directory;

    public static ProbedCommand Collect(HostCommand command, ProgramSet programs)
    {
        var whole = new MatchCollector(command, programs, isInner: false).ReadStatements();
        return whole.NeedsList ? whole : AddItemCalls(whole, command, programs);
    }

    /// <summary>A loop's script assigns each item to the same variable in a subshell, so its matches can be listed only item by item.</summary>
    private static ProbedCommand AddItemCalls(ProbedCommand whole, HostCommand command, ProgramSet programs)
    {
        if (command.SplitSubshells(MaxCalls) is not [_, _, ..] scripts)
            return whole;
        var items = scripts.Select(script => HostCommand.Read(script, []).GetMatches(programs)).ToList();
        var calls = items.SelectMany(item => item.Calls).Where(call => call is { IsObvious: false, UsesDocker: false, IsAlsoCompared: false })
            .Select(call => call with { Enforcement = MatchEnforcement.Estimate, Site = call.Site with { Start = null } })
            .ToImmutableArray();
        if (calls.IsEmpty || !FitsInScript(calls))
            return whole;
        return whole with { Calls = calls, HasOtherChanges = items.Exists(item => item.HasOtherChanges) };
    }

    private static bool FitsInScript(IReadOnlyList<ProbeCall> calls) =>
        calls.Count <= MaxCalls && calls.SelectMany(call => call.Arguments).Sum(word => word.Code.Length) <= MaxScriptLength;

    /// <summary>Other options can turn off wildcards.</summary>
    private static bool IsHarmlessSet(UnexpandedCommand set) =>
        set.Words.Skip(1).All(word => word.Literal is { } text && (text == "pipefail" || text.All("+-euxo".Contains)));

    private static ImmutableArray<HostImpact> ListImpacts(ProgramCall? call)
    {
        if (call is null or { Program: "set" } || call.Arguments.Any(word => word.Literal is null))
            return ProbedCommand.Unknown.Impacts;
        return HostCommandAnalyzer.ListImpacts(new() { Argv = [call.Program, .. call.Arguments.Select(word => word.Text)] });
    }

    /// <summary>Returns whether only exports such as <c>APP</c> keep a file tool from being listed.</summary>
    private static bool HasOnlyUnrelatedVariables(ProgramCall call) => !call.IsPlain
        && call.Variables.All(name => ReadOnlyVariableRules.IsIgnoredByShell(name, []) && !ReadOnlyVariableRules.IsProgramName(name));

    private static ImmutableArray<HostImpact> AddPaths(ImmutableArray<HostImpact> impacts, ImmutableArray<string> paths) =>
        paths.IsDefault ? impacts : [.. impacts.Select(impact => impact with { Paths = paths })];

    private static ImmutableArray<HostImpact> AddEditedNames(ImmutableArray<HostImpact> impacts, ProgramCall? call)
    {
        var names = call is null ? default : ChangedPaths.ListEditedNames(call);
        return names.IsDefault ? impacts : [.. impacts.Select(impact => impact with { EditedNames = names })];
    }

    private ProbedCommand ReadStatements()
    {
        if (command.UnsupportedSyntax is not null || command.ChangesShell || _text.Length > MaxScriptLength)
            return ProbedCommand.Unknown;
        var impactCounts = new List<int>();
        foreach (var statement in command.Statements)
        {
            if (_isDirectoryConditional && statement.Syntax.Joiner != "&&")
                _enterDirectory = null;
            ReadCall(statement);
            ReadOutputs(statement);
            impactCounts.AddRange(Enumerable.Repeat(_impacts.Count, _calls.Count - impactCounts.Count));
        }

        if (_hasUnreadableShell || !FitsInScript(_calls))
            return ProbedCommand.Unknown;
        var calls = _calls.Zip(impactCounts, (call, count) => call with { LaterImpacts = [.. _impacts.Skip(count)] });
        return new(_text, [.. calls], _hasOtherChanges) { Impacts = [.. _impacts] };
    }

    private void ReadOutputs(HostStatement statement)
    {
        foreach (var path in statement.OutputPaths)
        {
            if (path is not { CanBeRebuilt: true, Literal: "/dev/null" or "/dev/stdout" or "/dev/stderr" })
                AddUnlisted(AddPaths([new(HostImpacts.Content, path.PathStart)], ChangedPaths.FromWords([path], KnownDirectory)));
        }
    }

    private void ReadCall(HostStatement statement)
    {
        if (statement.Syntax.Command is not { } typed)
            return;
        var call = statement.Call!.SkipEnvironment();
        if (statement.FirstWord is "cd" or "pushd" or "popd")
        {
            EnterDirectory(statement.Syntax, call);
            return;
        }

        var isRead = statement.FirstWord == "set" ? IsHarmlessSet(typed) : statement.IsRead;
        if (isRead)
            return;
        var isRepeated = statement.Syntax.IsNested && command.HasLoop;
        if (call is not null && _enterDirectory is not null && !isRepeated && TryAddListing(statement, call))
            return;
        if (AptProgram.ReadIndirect(typed.Words.Select(word => word.Literal)) is { } indirect)
            Add(indirect);
        AddUnlisted(AddPaths(AddEditedNames(ListImpacts(call), call), call is null ? default : ChangedPaths.FromCall(call, KnownDirectory)));
    }

    private bool TryAddListing(HostStatement statement, ProgramCall call)
    {
        if (!isInner && call is { Variables: [], InnerScript: { } script })
            return TryAddInnerListings(HostCommand.Read(script, []), CreateSite(statement, call));
        var program = HostPrograms.Find(call, programs);
        if (program?.ReadImpact(call) is { } impact)
        {
            _impacts.Add(impact);
            return true;
        }

        var skipsVariables = programs >= ProgramSet.PerFile && program is FileProgram or FindProgram && HasOnlyUnrelatedVariables(call);
        var listing = program?.ReadMatches(skipsVariables ? call with { Variables = [] } : call);
        if (listing is null or { IsObvious: true, Enforcement: MatchEnforcement.Compared })
            return false;
        if (listing.ListsProducer)
            call = call.Producer!.SkipEnvironment()!;
        var paths = ChangedPaths.FromWords(listing.Operands, KnownDirectory);
        var neededSet = skipsVariables ? ProgramSet.PerFile : program!.GetSet(call);
        Add(listing with { Site = CreateSite(statement, call), Programs = neededSet, Paths = paths });
        var changesOnlyOperands = listing.Impacts.All(each => each.Kind is HostImpacts.Deletion or HostImpacts.Metadata);
        _impacts.AddRange(AddPaths(AddEditedNames(listing.Impacts, call), changesOnlyOperands ? paths : ChangedPaths.FromCall(call, KnownDirectory)));
        return true;
    }

    /// <summary>An inner shell can be replaced only as a whole, so its call is limited only if the shell does nothing else.</summary>
    private bool TryAddInnerListings(HostCommand script, ProbeSite site)
    {
        _hasUnreadableShell |= script.UnsupportedSyntax is not null;
        var inner = new MatchCollector(script, programs, isInner: true).ReadStatements();
        if (inner.SwitchesUser)
            return false;
        var statements = script.Statements.SkipWhile(statement => statement.FirstWord == "cd").ToList();
        if (statements is not [{ OutputPaths: [], Syntax.Joiner: not "||" }])
            site = site with { Start = null };
        foreach (var call in inner.Calls)
            Add(call with { IsExpandedAsAccount = true, Site = site with { EnterInnerDirectory = call.Site.EnterDirectory } });
        _impacts.AddRange(inner.Impacts);
        _hasOtherChanges |= inner.HasOtherChanges;
        return true;
    }

    private void Add(ProbeCall call)
    {
        call = call with
        {
            IsDisturbed = call.IsDisturbed || _impacts.Exists(call.IsChangedBy),
            FollowsChanges = call.FollowsChanges || _impacts.Exists(impact => impact.Kind != HostImpacts.Service),
        };
        if (call.IsDisturbed || call is { Enforcement: MatchEnforcement.Limited, Site.Start: null })
            call = call with { Enforcement = MatchEnforcement.Estimate };
        var canLimitFiles = !isInner && programs >= ProgramSet.PerFile;
        if (canLimitFiles && call is { Enforcement: MatchEnforcement.Compared, Site.Start: not null, PerFile: { } perFile })
            call = perFile.Limit(call);
        _calls.Add(call);
    }

    private void AddUnlisted(ImmutableArray<HostImpact> impacts)
    {
        _impacts.AddRange(impacts);
        _hasOtherChanges |= impacts.Any(impact => impact.Kind != HostImpacts.Service);
    }

    private ProbeSite CreateSite(HostStatement statement, ProgramCall call)
    {
        var start = statement.Syntax.Command!.Start;
        var isInPlace = !command.Source.Shell || (statement.FirstWord is { } word && _text.AsSpan(start).StartsWith(word, StringComparison.Ordinal));
        return new()
        {
            Start = isInPlace ? start : null,
            EnterDirectory = _enterDirectory!,
            BecomeProgram = call.BecomeProgram,
            Account = call.Account,
            KeepsEnvironment = call.KeepsEnvironment,
        };
    }

    private void EnterDirectory(ShellStatement statement, ProgramCall? call)
    {
        _isDirectoryConditional |= statement.Joiner is not null;
        var isCertain = _enterDirectory is not null && statement is { IsNested: false, IsPiped: false, Joiner: not "||" };
        if (isCertain && call is { Program: "cd", Arguments: [{ IsComputed: false, Start: [not '-', ..] } directory] })
        {
            _enterDirectory += $"cd {directory.Code} && ";
            _directory = ChangedPaths.FromWords([directory], _directory) is { IsDefault: false } paths ? paths[0] : null;
        }
        else
        {
            _enterDirectory = null;
        }
    }
}
