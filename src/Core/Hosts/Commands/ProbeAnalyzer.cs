using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hosts.Commands;

/// <summary>Finds the calls in a command whose matches a host can list. Servers and workers must get the same result.</summary>
public sealed class ProbeAnalyzer
{
    // The script that a host receives must fit in one environment variable.
    private const int MaxScriptLength = 16 * 1024;
    private const int MaxCalls = 32;

    private static readonly Func<TypedCall, ProbeCall?>[] Readers =
    [
        FileCallReader.Read,
        FindCallReader.Read,
        ArchiveCallReader.Read,
        SignalCallReader.Read,
        AptCallReader.Read,
    ];

    private static readonly ProbedCommand Unknown = new("", [], HasOtherChanges: true);
    private readonly List<ProbeCall> _calls = [];
    private readonly List<HostImpact> _impacts = [];
    private readonly StrictShellParseResult _script;
    private readonly ShellWordExpander _expander;
    private readonly StepCommand _command;
    private readonly string _text;
    private readonly bool _isInner;
    private readonly bool _readsDocker;
    private string? _enterDirectory = "";
    private bool _isDirectoryConditional;
    private bool _hasOtherChanges;

    private ProbeAnalyzer(StepCommand command, bool isInner, bool readsDocker)
    {
        _command = command;
        _isInner = isInner;
        _readsDocker = readsDocker;
        _text = command.Shell ? AdHocScript.ToAnalyzedText(command.Argv[0]) : string.Join(' ', command.Argv.Select(ShellQuoting.QuoteAlways));
        _script = ReadOnlyCommandVerifier.ParseCommand(command, allowsBracesInHereDocuments: true);
        _expander = new(_script, DeclaredCredentials.None);
    }

    public static ProbedCommand Analyze(PlannedProbe probe) => Analyze(probe.Command, probe.ListsContainers);

    /// <param name="readsDocker">False for a plan that release 1.0.0 can run, because it numbers the calls without those of Docker.</param>
    public static ProbedCommand Analyze(StepCommand command, bool readsDocker = true)
    {
        if (command.Edit is not null)
            return Unknown with { Impacts = [.. ListImpacts(command)] };
        try
        {
            return new ProbeAnalyzer(command, isInner: false, readsDocker).ReadScript();
        }
        catch (UnsupportedShellException)
        {
            return Unknown;
        }
    }

    private static IEnumerable<HostImpact> ListImpacts(StepCommand command)
    {
        var effects = HostCommandAnalyzer.Analyze(command, "/work", null, []);
        if (effects.Problem is not null)
            return Unknown.Impacts;
        return effects.Operations.SelectMany(HostChangeItems.ListSaved)
            .Select(item => item.Action == HostChangeItem.Service ? new HostImpact(HostImpacts.Service) : new(HostImpacts.Content, item.Target));
    }

    private ProbedCommand ReadScript()
    {
        var changesShell = _script.Assignments.Select(assignment => assignment.Name)
            .Any(name => name == "HOME" || !ReadOnlyVariableRules.IsIgnoredByShell(name, _expander.GetAssignedValues(name)));
        if (changesShell || _text.Length > MaxScriptLength)
            return Unknown;
        var impactCounts = new List<int>();
        foreach (var statement in _script.Statements)
        {
            ReadStatement(statement);
            impactCounts.AddRange(Enumerable.Repeat(_impacts.Count, _calls.Count - impactCounts.Count));
        }

        if (_calls.Count > MaxCalls || _calls.SelectMany(call => call.Arguments).Sum(word => word.Code.Length) > MaxScriptLength)
            return Unknown;
        var calls = _calls.Zip(impactCounts, (call, count) => call with { LaterImpacts = [.. _impacts.Skip(count)] });
        return new(_text, [.. calls], _hasOtherChanges) { Impacts = [.. _impacts] };
    }

    private void ReadStatement(ShellStatement statement)
    {
        if (_isDirectoryConditional && statement.Joiner != "&&")
            _enterDirectory = null;
        if (statement.Command is { } command)
            ReadCommand(statement, command);
        foreach (var path in statement.Outputs.Select(output => ProbeWord.FromWord(output.Path, _expander)))
        {
            if (path?.Literal is not ("/dev/null" or "/dev/stdout" or "/dev/stderr"))
                AddUnlisted([new(HostImpacts.Content, path?.PathStart ?? "")]);
        }
    }

    private void ReadCommand(ShellStatement statement, UnexpandedCommand command)
    {
        var typed = ToTypedCall(command);
        if (command.Words[0].Literal is "cd" or "pushd" or "popd")
        {
            EnterDirectory(statement, typed);
            return;
        }

        if (IsRead(command))
            return;
        var isRepeated = statement.IsNested && _script.HasLoop;
        if (typed is not null && _enterDirectory is not null && !isRepeated && TryAddCalls(command, typed))
            return;
        if (AptCallReader.ReadIndirect(command.Words.Select(word => word.Literal)) is { } indirect)
            Add(indirect);
        AddUnlisted(typed is { Program: not "set" } && typed.Arguments.All(word => word.Literal is not null)
            ? [.. ListImpacts(new() { Argv = [typed.Program, .. typed.Arguments.Select(word => word.Literal!)] })]
            : Unknown.Impacts);
    }

    private bool IsRead(UnexpandedCommand command)
    {
        // Other options can turn off wildcards.
        if (command.Words[0].Literal == "set")
            return command.Words.Skip(1).All(word => word.Literal is { } text && (text == "pipefail" || text.All("+-euxo".Contains)));
        return ReadOnlyCommandVerifier.VerifyScriptCommand(command, _expander, DeclaredCredentials.None, [], allowsSudo: true).FailureReason is null;
    }

    private bool TryAddCalls(UnexpandedCommand command, TypedCall typed)
    {
        if (!_isInner && typed is { Program: "sh" or "bash", Variables: [], Arguments: [{ Literal: "-c" }, { Literal: { } code }] })
            return TryAddInnerCalls(new() { Argv = [$"#!/bin/{typed.Program}\n{code}"], Shell = true }, CreateSite(command, typed));
        var call = Readers.Select(read => read(typed)).FirstOrDefault(found => found is not null);
        if (_readsDocker && typed.Program == "docker")
            call = ContainerCallReader.Read(typed, ComposeVariables.Find(_script, _expander));
        if (typed.Program == "xargs" && command.Producer is { } producer && ToTypedCall(producer) is { } source)
        {
            call = FindCallReader.ReadPipedSource(source);
            typed = source;
        }

        if (call is null or { IsObvious: true, Enforcement: MatchEnforcement.Compared })
            return false;
        Add(call with { Site = CreateSite(command, typed) });
        _impacts.AddRange(call.Impacts);
        return true;
    }

    /// <summary>An inner shell can be replaced only as a whole, so its call is limited only if the shell does nothing else.</summary>
    private bool TryAddInnerCalls(StepCommand code, ProbeSite site)
    {
        var analyzer = new ProbeAnalyzer(code, isInner: true, _readsDocker);
        var inner = analyzer.ReadScript();
        if (inner.SwitchesUser)
            return false;
        var statements = analyzer._script.Statements.SkipWhile(statement => statement.Command?.Words[0].Literal == "cd").ToList();
        site = statements is [{ Outputs: [], Joiner: not "||" }] ? site : site with { Start = null };
        foreach (var call in inner.Calls)
            Add(call with { IsExpandedAsAccount = true, Site = site with { EnterInnerDirectory = call.Site.EnterDirectory } });
        _impacts.AddRange(inner.Impacts);
        _hasOtherChanges |= inner.HasOtherChanges;
        return true;
    }

    private void Add(ProbeCall call)
    {
        call = call with { IsDisturbed = call.IsDisturbed || _impacts.Exists(call.IsDisturbedBy) };
        var isEstimate = call.IsDisturbed || call is { Enforcement: MatchEnforcement.Limited, Site.Start: null };
        call = call with { FollowsChanges = call.FollowsChanges || _impacts.Exists(impact => impact.Kind != HostImpacts.Service) };
        _calls.Add(isEstimate ? call with { Enforcement = MatchEnforcement.Estimate } : call);
    }

    private void AddUnlisted(ImmutableArray<HostImpact> impacts)
    {
        _impacts.AddRange(impacts);
        _hasOtherChanges |= impacts.Any(impact => impact.Kind != HostImpacts.Service);
    }

    private ProbeSite CreateSite(UnexpandedCommand command, TypedCall typed)
    {
        var isInPlace = !_command.Shell
            || (command.Words[0].Literal is { } first && _text.AsSpan(command.Start).StartsWith(first, StringComparison.Ordinal));
        return new()
        {
            Start = isInPlace ? command.Start : null,
            EnterDirectory = _enterDirectory!,
            BecomeProgram = typed.BecomeProgram,
            Account = typed.Account,
            KeepsEnvironment = typed.KeepsEnvironment,
        };
    }

    private void EnterDirectory(ShellStatement statement, TypedCall? typed)
    {
        var isCertain = _enterDirectory is not null && statement is { IsNested: false, IsPiped: false, Joiner: not "||" };
        _isDirectoryConditional |= statement.Joiner is not null;
        _enterDirectory = isCertain && typed is { Program: "cd", Arguments: [{ IsComputed: false, Start: [not '-', ..] } directory] }
            ? $"{_enterDirectory}cd {directory.Code} && "
            : null;
    }

    private TypedCall? ToTypedCall(UnexpandedCommand command)
    {
        var words = command.Words.Select(word => ProbeWord.FromWord(word, _expander)).OfType<ProbeWord>().ToImmutableArray();
        if (words.Length < command.Words.Count || TypedCall.FromWords(words) is not { } call)
            return null;
        return (call with { Variables = [.. _script.Exported.Order(StringComparer.Ordinal)] }).Unwrap();
    }
}
