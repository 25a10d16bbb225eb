using Cavra.Actors.CommandAnalysis.Proof;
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
    private bool _isDirectoryConditional;
    private bool _hasOtherChanges;
    private bool _hasUnreadableShell;

    public static ProbedCommand Collect(HostCommand command, ProgramSet programs) =>
        new MatchCollector(command, programs, isInner: false).ReadStatements();

    /// <summary>Other options can turn off wildcards.</summary>
    private static bool IsHarmlessSet(UnexpandedCommand set) =>
        set.Words.Skip(1).All(word => word.Literal is { } text && (text == "pipefail" || text.All("+-euxo".Contains)));

    private static ImmutableArray<HostImpact> ListImpacts(ProgramCall? call)
    {
        if (call is null or { Program: "set" } || call.Arguments.Any(word => word.Literal is null))
            return ProbedCommand.Unknown.Impacts;
        return HostCommandAnalyzer.ListImpacts(new() { Argv = [call.Program, .. call.Arguments.Select(word => word.Text)] });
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

        var codeLength = _calls.SelectMany(call => call.Arguments).Sum(word => word.Code.Length);
        if (_hasUnreadableShell || _calls.Count > MaxCalls || codeLength > MaxScriptLength)
            return ProbedCommand.Unknown;
        var calls = _calls.Zip(impactCounts, (call, count) => call with { LaterImpacts = [.. _impacts.Skip(count)] });
        return new(_text, [.. calls], _hasOtherChanges) { Impacts = [.. _impacts] };
    }

    private void ReadOutputs(HostStatement statement)
    {
        foreach (var path in statement.OutputPaths)
        {
            if (path is not { CanBeRebuilt: true, Literal: "/dev/null" or "/dev/stdout" or "/dev/stderr" })
                AddUnlisted([new(HostImpacts.Content, path.PathStart)]);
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
        AddUnlisted(ListImpacts(call));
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

        var listing = program?.ReadMatches(call);
        if (listing is null or { IsObvious: true, Enforcement: MatchEnforcement.Compared })
            return false;
        if (listing.ListsProducer)
            call = call.Producer!.SkipEnvironment()!;
        Add(listing with { Site = CreateSite(statement, call), Programs = program!.GetSet(call) });
        _impacts.AddRange(listing.Impacts);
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
            IsDisturbed = call.IsDisturbed || _impacts.Exists(call.IsDisturbedBy),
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
            _enterDirectory += $"cd {directory.Code} && ";
        else
            _enterDirectory = null;
    }
}
