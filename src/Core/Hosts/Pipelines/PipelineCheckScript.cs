using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Pipelines;
using Cavra.Actors.Hosts.Scripts;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Pipelines;

/// <summary>Rewrites a change's script, so that a pipeline fails when a command that feeds it fails. See <c>pipeline.sh</c>.</summary>
/// <remarks>SSH certificates cover this text, so changing it requires a new <c>FormatLevel</c>.</remarks>
internal sealed partial class PipelineCheckScript
{
    /// <summary>For a script that cannot be parsed. It is stricter than the checks, but hides no failure.</summary>
    private const string Pipefail = "if (set -o pipefail) 2>/dev/null; then set -o pipefail; fi; ";

    private readonly string _script;
    private readonly List<ScriptPipeline> _pipelines;
    private readonly IReadOnlySet<string> _functions;
    private readonly List<(int Position, int Order, string Text)> _insertions = [];

    private PipelineCheckScript(string script, List<ScriptPipeline> pipelines, IReadOnlySet<string> functions)
    {
        _script = script;
        _pipelines = pipelines;
        _functions = functions;
    }

    private static string Library => field ??= HostScriptLibrary.Load("pipeline").Replace('\n', ' ');

    /// <summary>Returns whether the command has a pipeline to check.</summary>
    public static bool AppliesTo(StepCommand command) => command.Shell && AddChecks(command.Argv[0]) != command.Argv[0];

    public static StepCommand AddChecks(PlannedStep step, StepCommand command) =>
        command.Shell ? command with { Argv = [AddChecks(step, command.Argv[0])] } : command;

    public static string AddChecks(PlannedStep step, string script) =>
        step is { ChecksPipelines: true, IsDryRun: false } ? AddChecks(script) : script;

    /// <summary>A script with a shebang, a line at a prompt, and a script that sets or clears <c>pipefail</c> keep their own meaning.</summary>
    internal static string AddChecks(string script)
    {
        if (!script.Contains('|', StringComparison.Ordinal) || !AdHocScript.HasHeader(script) || AdHocScript.IsPromptLine(script))
            return script;
        if (ShellScriptParser.ParsePipelines(script) is not var (pipelines, functions))
            return script.Insert(AdHocScript.Header.Length, Pipefail);
        var stages = pipelines.SelectMany(pipeline => pipeline.Stages);
        if (stages.Any(stage => stage.Program == "set" && stage.Words.Any(word => word.Text == "pipefail")))
            return script;
        return new PipelineCheckScript(script, pipelines, functions).Rewrite();
    }

    private string Rewrite()
    {
        var checkedPipelines = _pipelines.FindAll(pipeline => pipeline.Stages.Count > 1 && CanWrap(pipeline) && !OnlySearches(pipeline));
        if (checkedPipelines.Count == 0)
            return _script;
        // In a subshell, `jobs` and `trap` would list nothing.
        var feeders = checkedPipelines.SelectMany(pipeline => pipeline.Stages)
            .Where(stage => stage is { IsFeeder: true, Program: not ("jobs" or "trap") }).ToHashSet();
        foreach (var pipeline in checkedPipelines.SelectMany(ListFailing).Distinct())
            Wrap(pipeline.Stages[0], pipeline.End, 0, $"{{ cavra_pipe{(FailsParent(pipeline) ? " nested" : "")} && :; ", "; cavra_piped; }");
        foreach (var feeder in feeders)
            Wrap(feeder, feeder.End, 1, $"( cavra_feed {FormatAccepted(feeder)} && :; ", FormatFeederEnd(feeder));
        foreach (var pipeline in _pipelines.Where(pipeline => pipeline.Ancestors.Any(feeders.Contains)))
            AcceptResultInFeeder(pipeline);

        var text = new StringBuilder(_script);
        foreach (var insertion in _insertions.OrderByDescending(each => each.Position).ThenByDescending(each => each.Order))
            text.Insert(insertion.Position, insertion.Text);
        return text.Insert(AdHocScript.Header.Length, Library).ToString();
    }

    /// <summary>Where positions are equal, inner text opens last and closes first.</summary>
    private void Wrap(PipelineStage first, int end, int layer, string opening, string closing)
    {
        var depth = (first.Pipeline.Ancestors.Count() * 2) + layer + 1;
        _insertions.Add((first.Start, depth, opening));
        _insertions.Add((end, -depth, closing));
    }

    /// <summary>The checks would replace <c>$!</c> and <c>PIPESTATUS</c>, and another shell that receives a function would lack them.</summary>
    private bool CanWrap(ScriptPipeline pipeline)
    {
        var isInFunction = pipeline.Ancestors.Select(stage => stage.Pipeline).Append(pipeline).Any(outer => outer.Scope == PipelineScope.Braces);
        if (pipeline.Follower == "&" || (isInFunction && FunctionExportRegex().IsMatch(_script)))
            return false;
        var next = _pipelines.Where(other => other.Start >= pipeline.End).MinBy(other => other.Start);
        return next is null || !_script[next.Start..next.End].Split('\n')[0].Contains("PIPESTATUS", StringComparison.Ordinal);
    }

    /// <summary>Returns whether the pipeline only asks whether a text appears, as in <c>if a | grep x</c>. A match is then the answer.</summary>
    private static bool OnlySearches(ScriptPipeline pipeline)
    {
        var last = pipeline.Stages[^1];
        var printsMatches = pipeline is { IsTested: true, Scope: not PipelineScope.Substitution } && !last.WritesFile;
        return printsMatches ? HarmlessExitCodes.IsSearch(last) : HarmlessExitCodes.IsQuietSearch(last);
    }

    /// <summary>Lists the pipeline, and the commands that fail with it because they use its output.</summary>
    private IEnumerable<ScriptPipeline> ListFailing(ScriptPipeline pipeline) =>
        FailsParent(pipeline) ? ListFailing(pipeline.Parent!.Pipeline).Prepend(pipeline) : [pipeline];

    /// <summary>The shell discards the status of a substitution in <c>rm $(a | b)</c>. A test must keep its answer, though.</summary>
    private bool FailsParent(ScriptPipeline pipeline) =>
        pipeline is { Scope: PipelineScope.Substitution, IsTested: false, Parent: { Pipeline.IsCondition: false } parent }
        && !IsTest(parent) && CanWrap(parent.Pipeline);

    private static bool IsTest(PipelineStage stage) => stage.Program is "[" or "test" or ShellScriptParser.TestPseudoProgram;

    private string FormatAccepted(PipelineStage feeder)
    {
        var readers = feeder.Pipeline.Stages.SkipWhile(stage => stage != feeder).Skip(1).ToList();
        List<string> accepted = [.. ListHarmlessCodes(feeder).Select(code => code.ToString(CultureInfo.InvariantCulture))];
        // These exit without reading, so a closed pipe does not explain the writer's failure.
        if (readers[0].Program is not ("true" or ":" or "echo" or "printf"))
            accepted.Add("poll");
        if (readers.Exists(reader => reader.Program == "head"))
            accepted.Add("write");
        return string.Join(',', accepted.DefaultIfEmpty("0"));
    }

    private string FormatFeederEnd(PipelineStage feeder)
    {
        // A program's exit code must not trigger the script's ERR trap here. The commands of a function or block must still stop at a failure.
        if (!feeder.IsCompound && feeder.Program is not ("eval" or "source" or ".") && !_functions.Contains(feeder.Program))
            return " && : )";
        // A loop whose last command is `[ ... ] && echo` ends with the status of that test.
        var hasFilter = _pipelines.Exists(inner => inner.Follower == "&&" && inner.Ancestors.Contains(feeder)
            && (IsTest(inner.Stages[^1]) || HarmlessExitCodes.IsSearch(inner.Stages[^1])));
        return hasFilter ? "; cavra_accept 1 )" : " )";
    }

    /// <summary>In <c>for f in *; do grep x "$f"; done | sort</c>, a file without a match must not end the loop.</summary>
    private void AcceptResultInFeeder(ScriptPipeline pipeline)
    {
        var last = pipeline.Stages[^1];
        var isCaptured = pipeline.Ancestors.Select(stage => stage.Pipeline).Append(pipeline).Any(outer => outer.Scope == PipelineScope.Substitution);
        if (isCaptured || pipeline.IsTested || last.WritesFile || HarmlessExitCodes.IsQuietSearch(last) || !CanWrap(pipeline))
            return;
        if (ListHarmlessCodes(last) is [_, ..] codes)
            Wrap(last, last.End, 1, "{ ", $" || cavra_accept {string.Join(',', codes)}; }}");
    }

    private int[] ListHarmlessCodes(PipelineStage stage) =>
        _functions.Contains(stage.Program) ? [] : HarmlessExitCodes.List(stage, _script[stage.Start..stage.End]);

    [GeneratedRegex(@"\b(export|declare|typeset) +-x?f", RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex FunctionExportRegex();
}
