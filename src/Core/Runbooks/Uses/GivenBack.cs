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
internal sealed class GivenBack(ReportProblem report)
{
    private readonly Dictionary<string, (Runbook Runbook, Dictionary<string, string> Names)> _uses = new(StringComparer.Ordinal);

    /// <summary>Registers the outputs of a used runbook.</summary>
    /// <param name="stepId">The ID of the <c>use</c> step.</param>
    /// <param name="prefix">The prefix that is added to the IDs of the included steps.</param>
    public void Add(string stepId, Runbook used, string prefix) =>
        _uses[stepId] = (
            used,
            used.Outputs.ToDictionary(o => o.Name, o => "steps." + prefix + InputTemplate.Names([o.Value]).Single()["steps.".Length..], StringComparer.Ordinal)
        );

    /// <summary>Rewrites the output references in one of the including runbook's own steps.</summary>
    public RunbookStep Resolve(string path, RunbookStep step) => _uses.Count == 0 ? step : step with
    {
        Name = Resolve(path + ".name", step.Name),
        Command = Resolve(path + ".command", step.Command),
        Rollback = step.Rollback is { } rollback ? rollback with { Command = Resolve(path + ".rollback.command", rollback.Command) } : null,
        When = Condition(path, step.When),
        Use = step.Use is { } use ? use with
        {
            Given = [.. use.Given.Select(g => g with { Texts = [.. g.Texts.Select(t => Resolve($"{path}.with.{g.Name}", t))] })],
        } : null,
    };

    /// <summary>Rewrites the output references in a string. A string that refers to no used runbook is returned unchanged.</summary>
    public string Resolve(string path, string text) =>
        InputTemplate.Names([text]).Any(n => n.Split('.') is ["steps", var id, _] && _uses.ContainsKey(id))
            ? InputTemplate.Rewrite(text, name => InputTemplate.Written(NameOf(path, name)))
            : text;

    private StepCommand Resolve(string path, StepCommand command) => command with { Argv = [.. command.Argv.Select(text => Resolve(path, text))] };

    private string? Condition(string path, string? when)
    {
        if (when is null || StepCondition.Parse(when, out _, out _) is not { } condition)
            return when;
        if (condition.FindImpossiblePart(FindDomain) is { } impossible)
            report(path + ".when", impossible, ImpossibleConditions.ErrorCode);
        return StepCondition.Rename(when, input => input, (id, output) =>
            NameOf(path + ".when", $"steps.{id}.{output}").Split('.') is [_, var step, var name] ? (step, name) : (id, output));
    }

    private ValueDomain? FindDomain(string name) =>
        name.Split('.') is ["steps", var id, var output] && _uses.TryGetValue(id, out var use)
        && use.Runbook.Outputs.FirstOrDefault(o => o.Name == output) is { } returned
            ? StepValueDomains.FindDomain(use.Runbook, InputTemplate.Names([returned.Value]).Single())
            : null;

    private string NameOf(string path, string name)
    {
        if (name.Split('.') is not ["steps", var id, var output] || !_uses.TryGetValue(id, out var use))
            return name;
        if (use.Names.TryGetValue(output, out var found))
            return found;
        var near = NearMiss.Find(output, use.Names.Keys);
        report(
            path,
            $"{use.Runbook.RunbookId} does not return {output}"
                + (use.Names.Count == 0 ? ": it has no outputs." : $". Available outputs: {string.Join(", ", use.Names.Keys)}.")
                + (near is null ? "" : $" Did you mean {near}?"),
            "output_unknown"
        );
        return name;
    }
}
