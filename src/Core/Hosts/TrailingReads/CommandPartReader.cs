using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hosts.TrailingReads;

/// <summary>Splits a script into its parts. A plain group or <c>sh -c</c> counts as a read that is followed by its own parts.</summary>
internal sealed class CommandPartReader
{
    private readonly string _text;
    private readonly IReadOnlySet<string> _startedServices;
    private readonly bool _isNested;
    private readonly StrictShellParseResult _script;
    private readonly ShellWordExpander _expander;

    private CommandPartReader(string text, IReadOnlySet<string> startedServices, bool isNested)
    {
        _text = text;
        _startedServices = startedServices;
        _isNested = isNested;
        _script = StrictShellParser.Parse(text, isBash: true, allowsBracesInHereDocuments: true);
        _expander = new(_script, DeclaredCredentials.None);
    }

    /// <summary>Returns the script and its parts, or no parts if it cannot be split. Bash's shorthands are written out only if necessary.</summary>
    public static (string Text, List<CommandPart> Parts) Read(string text, IReadOnlySet<string> startedServices)
    {
        if (TryRead(text, startedServices, isNested: false) is [_, ..] parts)
            return (text, parts);
        var expanded = AdHocScript.ToAnalyzedText(text);
        return (expanded, TryRead(expanded, startedServices, isNested: false));
    }

    /// <summary>Returns the parts that the command's marks refer to. A plain argument list is one part.</summary>
    public static (string Text, List<CommandPart> Parts) Read(StepCommand command)
    {
        var isPlain = !command.Shell && !EndsWithScript(command.Argv);
        var script = isPlain ? ShellQuoting.FormatCommand(command.Argv) : ProgressMarkScript.FindScript(command);
        return Read(script ?? "", FrozenSet<string>.Empty);
    }

    /// <summary>Returns whether the last word is the script of <c>sh -c</c> or <c>bash -c</c>.</summary>
    public static bool EndsWithScript(IReadOnlyList<string?> words) =>
        words is [.., { } shell, "-c", not null] && Path.GetFileName(shell) is "sh" or "bash";

    private static List<CommandPart> TryRead(string text, IReadOnlySet<string> startedServices, bool isNested)
    {
        try
        {
            return [.. new CommandPartReader(text, startedServices, isNested).ReadList(null)];
        }
        catch (UnsupportedShellException)
        {
            return [];
        }
    }

    private IEnumerable<CommandPart> ReadList(ShellPipeline? group)
    {
        foreach (var pipeline in _script.Pipelines.Where(pipeline => IsMember(pipeline, group)))
        {
            var statements = pipeline.Statements;
            var inner = ReadInnerParts(pipeline, statements);
            var kind = inner.Count > 0 ? CommandPartKind.Read : statements.Max(statement => Classify(statement, statement == statements[^1]));
            var part = new CommandPart(pipeline.Start, pipeline.End, pipeline.Joiner, kind) { IsDeployment = IsDeployment(statements) };
            yield return part;
            foreach (var member in inner)
                yield return member with { IsFallback = member.IsFallback || part.IsFallback };
        }
    }

    private static bool IsDeployment(List<ShellStatement> statements) => statements is [{ Command: { } call }]
        && call.Words.Select(word => word.Literal).SkipWhile(word => word != "compose").Contains("up", StringComparer.Ordinal);

    private static bool IsMember(ShellPipeline pipeline, ShellPipeline? group)
    {
        if (group is null)
            return pipeline.Depth == 1;
        return pipeline.Depth == group.Depth + 1 && group.Statements.Contains(pipeline.Statements[0]);
    }

    private List<CommandPart> ReadInnerParts(ShellPipeline pipeline, List<ShellStatement> statements)
    {
        if (pipeline.HasPipe || statements[0].IsRedirected || _text[pipeline.Start] == '!')
            return [];
        if (statements[0].IsCompound && _text[pipeline.Start] is '(' or '{')
            return [.. ReadList(pipeline)];
        if (_isNested || statements is not [{ Command: { } call }] || !EndsWithScript([.. call.Words.Select(word => word.Literal)]))
            return [];
        // Offsets carry over only if the script is one quoted string without escapes.
        var code = call.Words[^1].Literal!;
        var quote = _text[call.LastWordStart];
        if (quote is not ('\'' or '"') || !_text.AsSpan(call.LastWordStart + 1).StartsWith(code + quote, StringComparison.Ordinal))
            return [];
        var offset = call.LastWordStart + 1;
        return TryRead(code, _startedServices, isNested: true)
            .ConvertAll(part => part with { Start = offset + part.Start, End = offset + part.End, IsDoubleQuoted = quote == '"' });
    }

    private CommandPartKind Classify(ShellStatement statement, bool isLast)
    {
        if (statement.Outputs.Count > 0)
            return CommandPartKind.Change;
        if (statement.Command is not { } call)
            return CommandPartKind.Read;
        if (ReadOnlyCommandVerifier.VerifyScriptCommand(call, _expander, DeclaredCredentials.None, [], allowsSudo: true).FailureReason is not null)
            return CommandPartKind.Change;
        var command = new StepCommand { Argv = [.. call.Words.Select(word => word.Literal ?? "unknown")] };
        var isFiltered = statement.IsPiped && !isLast;
        var programs = CommandAnalyzer.Analyze(command, isOnHosts: true).Commands;
        var tests = programs.Where(program => TestCommandCatalog.IsTest(program, isFiltered, _startedServices)).ToList();
        if (tests.Exists(TestCommandCatalog.IsRequest))
            return CommandPartKind.HealthRequest;
        return tests.Count > 0 ? CommandPartKind.Test : CommandPartKind.Read;
    }
}
