using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Network;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Programs;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hosts.Commands;

/// <summary>A command, parsed once into calls. Its operations and matches are derived from them on first use, and kept.</summary>
internal sealed class HostCommand
{
    private const int MaxKeptEffects = 16;

    // Every line that is added to a queue plans the earlier lines again, from new copies of their text.
    private static readonly RecentValueCache<(StepCommand, ImmutableArray<DeclaredTool>), HostCommand> Cache = new(maxWeight: 128 * 1024);

    private readonly Lazy<string?> _requestedAction;
    private ImmutableArray<Range> _outerPipelines = [];
    private ImmutableDictionary<OperationContext, HostCommandEffects> _effects = ImmutableDictionary<OperationContext, HostCommandEffects>.Empty;
    private ImmutableDictionary<ProgramSet, ProbedCommand> _matches = ImmutableDictionary<ProgramSet, ProbedCommand>.Empty;

    private HostCommand(StepCommand source, ImmutableArray<DeclaredTool> tools)
    {
        Source = source;
        Tools = tools;
        _requestedAction = new(() => ActionRequestFinder.FindAction(source, tools));
        try
        {
            ReadScript(ReadOnlyCommandVerifier.ParseCommand(source, allowsBracesInHereDocuments: true));
        }
        catch (UnsupportedShellException error)
        {
            UnsupportedSyntax = error.Message;
        }
    }

    public StepCommand Source { get; }

    /// <summary>The tools that policy declares to be reads.</summary>
    public ImmutableArray<DeclaredTool> Tools { get; }

    /// <summary>The command as a script.</summary>
    public string Text =>
        Source.Shell ? AdHocScript.ToAnalyzedText(Source.Argv[0]) : string.Join(' ', Source.Argv.Select(ShellQuoting.QuoteAlways));

    /// <summary>What makes the whole command unreadable, or null.</summary>
    public string? UnsupportedSyntax { get; }

    /// <summary>The statements, including nested ones, in the order in which they start.</summary>
    public ImmutableArray<HostStatement> Statements { get; private set; } = [];

    /// <summary>The assigned variables that may change what a program does.</summary>
    public ImmutableArray<string> UnsafeVariables { get; private set; } = [];

    /// <summary>Whether an assigned variable changes how the shell expands words.</summary>
    public bool ChangesShell { get; private set; }

    public bool HasUnsafeArithmetic { get; private set; }

    public bool HasLoop { get; private set; }

    /// <summary>The action that a URL of an apparent read names, or null.</summary>
    public string? RequestedAction => _requestedAction.Value;

    public static HostCommand Read(StepCommand command, ImmutableArray<DeclaredTool> tools)
    {
        // Arrays are compared by reference.
        if (tools.IsDefaultOrEmpty)
            tools = [];
        if (Cache.Find((command, tools)) is { } known)
            return known;
        var parsed = new HostCommand(command, tools);
        Cache.Add((command, tools), parsed, weight: 256 + command.Argv.Sum(word => word.Length));
        return parsed;
    }

    public HostCommandEffects GetEffects(OperationContext context)
    {
        if (_effects.TryGetValue(context, out var known))
            return known;
        var effects = OperationCollector.Collect(this, context);
        if (_effects.Count < MaxKeptEffects)
            ImmutableInterlocked.TryAdd(ref _effects, context, effects);
        return effects;
    }

    public ProbedCommand GetMatches(ProgramSet programs) =>
        ImmutableInterlocked.GetOrAdd(ref _matches, programs, static (key, command) => MatchCollector.Collect(command, key), this);

    /// <summary>Returns a script for each subshell if the command only sets options and then runs subshells, or else the command itself.</summary>
    public ImmutableArray<StepCommand> SplitSubshells(int maxCount)
    {
        var text = Text;
        var parts = _outerPipelines.Select(range => text[range].Trim())
            .SkipWhile(part => part.StartsWith("set -e", StringComparison.Ordinal)).ToList();
        if (parts.Count == 0 || parts.Count > maxCount || !parts.TrueForAll(part => part is ['(', .., ')']))
            return [Source];
        var header = text[..ScriptInputFormatter.GetCodeStart(text)];
        return [.. parts.Select(part => new StepCommand { Argv = [header + part[1..^1]], Shell = true })];
    }

    private static bool IsInSequence(HostStatement statement) => statement.Syntax is { IsNested: false, Joiner: not "||" };

    private void ReadScript(StrictShellParseResult script)
    {
        var expander = new ShellWordExpander(script, DeclaredCredentials.None);
        foreach (var name in script.Assignments.Select(assignment => assignment.Name).Distinct(StringComparer.Ordinal))
        {
            var values = expander.GetAssignedValues(name);
            ChangesShell |= name == "HOME" || !ReadOnlyVariableRules.IsIgnoredByShell(name, values);
            if (!ReadOnlyVariableRules.IsAssignmentAllowed(name, script.Exported.Contains(name), values, DeclaredCredentials.None))
                UnsafeVariables = UnsafeVariables.Add(name);
        }

        HasUnsafeArithmetic = !script.ArithmeticOperands.TrueForAll(expander.IsNumber);
        HasLoop = script.HasLoop;
        _outerPipelines = [.. script.Pipelines.Where(pipeline => pipeline.Depth == 1).Select(pipeline => new Range(pipeline.Start, pipeline.End))];
        var composeVariables = ComposeVariables.Find(script, expander);
        ImmutableArray<string> exported = [.. script.Exported];
        var statements = new List<HostStatement>();
        foreach (var syntax in script.Statements)
        {
            var statement = new HostStatement(syntax, [.. syntax.Outputs.Select(output => ReadWord(output.Path))])
            {
                InputText = syntax.InputText is { } text ? ReadWord(text) : null,
                InputFile = syntax.InputFile is { } file ? ReadWord(file) : null,
            };
            statements.Add(syntax.Command is { } command ? AddCall(statement, command) : statement);
        }

        Statements = [.. statements];

        HostWord ReadWord(UnexpandedWord word) => HostWord.FromWord(word, expander);

        HostStatement AddCall(HostStatement statement, UnexpandedCommand command)
        {
            var producer = statements.FindLast(other => other.Call is not null && other.Syntax.Command == command.Producer);
            var call = new ProgramCall(ReadWord(command.Words[0]), [.. command.Words.Skip(1).Select(ReadWord)])
            {
                Variables = exported,
                ComposeVariables = composeVariables,
                Producer = producer?.Call,
                Previous = IsInSequence(statement) && statements is [.., var last] && IsInSequence(last) ? last.Call : null,
            };
            var proof = ReadOnlyCommandVerifier.VerifyScriptCommand(command, expander, DeclaredCredentials.None, Tools, allowsSudo: true);
            return statement with { Call = call.SkipBecome(), Producer = producer, IsRead = proof.FailureReason is null };
        }
    }
}

/// <param name="OutputPaths">The file of each of <see cref="ShellStatement.Outputs"/>.</param>
internal sealed record HostStatement(ShellStatement Syntax, ImmutableArray<HostWord> OutputPaths)
{
    /// <summary>Null for a compound command, and for redirections and assignments on their own.</summary>
    public ProgramCall? Call { get; init; }

    /// <summary>Whether the call is proven to change nothing, apart from its redirections.</summary>
    public bool IsRead { get; init; }

    public HostWord? InputText { get; init; }

    public HostWord? InputFile { get; init; }

    /// <summary>The statement whose output only this one reads, or null.</summary>
    public HostStatement? Producer { get; init; }

    /// <summary>The first word as typed, or null if it has an expansion.</summary>
    public string? FirstWord => Syntax.Command?.Words[0].Literal;
}
