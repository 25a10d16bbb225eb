using Cavra.Actors.Runbooks.Expressions;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Uses;

/// <summary>
/// Rewrites references to the outputs of used runbooks. A reference through the <c>use</c> step's ID becomes a reference to the included
/// step that produces the output.
/// </summary>
/// <param name="report">Receives validation errors.</param>
internal sealed class UsedRunbookOutputResolver(RunbookProblemReporter report)
{
    private readonly Dictionary<string, (Runbook Runbook, Dictionary<string, string> Names)> _uses = new(StringComparer.Ordinal);

    /// <summary>Registers the outputs of a used runbook.</summary>
    /// <param name="stepId">The ID of the <c>use</c> step.</param>
    /// <param name="prefix">The prefix that is added to the IDs of the included steps.</param>
    public void RegisterOutputs(string stepId, Runbook used, string prefix) =>
        _uses[stepId] = (
            used,
            used.Outputs.ToDictionary(o => o.Name,
                o => "steps." + prefix + InputTemplateParser.GetReferencedNames([o.Value]).Single()["steps.".Length..], StringComparer.Ordinal)
        );

    /// <summary>Rewrites the output references in one of the including runbook's own steps.</summary>
    public RunbookStep ResolveStep(string path, RunbookStep step) => _uses.Count == 0 ? step : step with
    {
        Name = ResolveText(path + ".name", step.Name),
        Command = ResolveCommand(path + ".command", step.Command),
        Rollback = step.Rollback is { } rollback ? rollback with { Command = ResolveCommand(path + ".rollback.command", rollback.Command) } : null,
        When = ResolveCondition(path, step.When),
        Use = step.Use is { } use ? use with
        {
            Inputs = [.. use.Inputs.Select(g => g with { Values = [.. g.Values.Select(t => ResolveText($"{path}.with.{g.Name}", t))] })],
        } : null,
    };

    /// <summary>Rewrites the output references in a string. A string that refers to no used runbook is returned unchanged.</summary>
    public string ResolveText(string path, string text) =>
        InputTemplateParser.GetReferencedNames([text]).Any(n => n.Split('.') is ["steps", var id, _] && _uses.ContainsKey(id))
            ? InputTemplateParser.ReplaceTemplates(text, name => InputTemplateParser.FormatTemplate(ResolveOutputName(path, name)))
            : text;

    private StepCommand ResolveCommand(string path, StepCommand command) =>
        command with { Argv = [.. command.Argv.Select(text => ResolveText(path, text))] };

    private string? ResolveCondition(string path, string? when)
    {
        if (when is null || StepCondition.Parse(when, out _, out _) is not { } condition)
            return when;
        if (condition.FindImpossiblePart(FindDomain) is { } impossible)
            report(path + ".when", impossible, ImpossibleConditionAnalyzer.ErrorCode);
        return StepCondition.RenameReferences(when, input => input, (id, output) =>
            ResolveOutputName(path + ".when", $"steps.{id}.{output}").Split('.') is [_, var step, var name] ? (step, name) : (id, output));
    }

    private ValueDomain? FindDomain(string name) =>
        name.Split('.') is ["steps", var id, var output] && _uses.TryGetValue(id, out var use)
        && use.Runbook.Outputs.FirstOrDefault(o => o.Name == output) is { } returned
            ? StepConditionDomainResolver.FindDomain(use.Runbook, InputTemplateParser.GetReferencedNames([returned.Value]).Single())
            : null;

    private string ResolveOutputName(string path, string name)
    {
        if (name.Split('.') is not ["steps", var id, var output] || !_uses.TryGetValue(id, out var use))
            return name;
        if (use.Names.TryGetValue(output, out var resolvedName))
            return resolvedName;
        var suggestion = SpellingSuggester.FindClosestMatch(output, use.Names.Keys);
        report(
            path,
            $"{use.Runbook.RunbookId} does not return {output}"
                + (use.Names.Count == 0 ? ": it has no outputs." : $". Available outputs: {string.Join(", ", use.Names.Keys)}.")
                + (suggestion is null ? "" : $" Did you mean {suggestion}?"),
            "output_unknown"
        );
        return name;
    }
}
