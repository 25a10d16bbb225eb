using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Standing;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Databases;

/// <summary>
/// Lets a standing approval accept any value of an SQL parameter. Future runs are planned with a placeholder, which approvers see. A real
/// run is compared with the grant as if it had that placeholder, and its row limits then count every changed row.
/// </summary>
public static class OpenSqlInputs
{
    private const string Placeholder = "<any value>";

    /// <summary>The placeholder as the value of an input.</summary>
    public static string PlaceholderJson { get; } = JsonSerializer.Serialize(Placeholder, WireJson.Options);

    public static bool IsPlaceholder(string json) => json.StartsWith('"') && JsonElement.Parse(json).ValueEquals(Placeholder);

    /// <summary>Returns the request with placeholders for the open inputs.</summary>
    public static PlanRequest Generalize(PlanRequest request, IEnumerable<string> names) => request with
    {
        InputsJson = request.InputsJson.SetItems(names.Select(name => KeyValuePair.Create(name, PlaceholderJson))),
        IsForFutureRuns = true,
        OmitsDefaultProtection = true,
    };

    /// <summary>Returns whether two plans of one request can differ only in their open inputs.</summary>
    public static bool HaveSameOrigin(SessionPlan real, SessionPlan general) =>
        real.RunbookDigest == general.RunbookDigest
        && real.Steps.Length == general.Steps.Length
        && GrantBinding.ListAllTargets(real).SequenceEqual(GrantBinding.ListAllTargets(general));

    /// <summary>Makes the steps that use an open input count cascades and triggers.</summary>
    public static SessionPlan LimitRows(SessionPlan real, SessionPlan general) => real with
    {
        Steps = [.. real.Steps.Zip(general.Steps, (step, twin) => UsesPlaceholder(twin) ? CountAllRows(step) : step)],
    };

    /// <summary>Returns the declarations of a request. In a plan of future runs, they accept the placeholder.</summary>
    internal static ImmutableArray<InputDeclaration> ListDeclarations(CompileRequest request, Runbook runbook)
    {
        if (!request.IsForFutureRuns)
            return runbook.Inputs;
        var open = request.InputsJson.Where(input => IsPlaceholder(input.Value)).Select(input => input.Key)
            .Intersect(new RunbookBehavior(runbook).SqlOnlyInputs, StringComparer.Ordinal).ToList();
        return [.. runbook.Inputs.Select(input => open.Contains(input.Name) ? new InputDeclaration { Name = input.Name, IsSecret = false } : input)];
    }

    /// <summary>Returns why a step of the plan cannot accept any value, or null.</summary>
    internal static string? FindProblem(SessionPlan plan)
    {
        foreach (var step in ListChanges(plan))
        {
            var subject = $"Step {step.Number} ({step.Name})";
            if (step.Destructive || step.Decision.TwoKey)
                return $"{subject} needs two approvers, so its values must be fixed. List them with `--allow NAME=VALUE`.";
            if (step is not { CapturesRows: true, Database.MaxRows: not null })
            {
                return $"{subject} could change any number of rows. Give it `max_rows` and `rollback: auto`, so that cascades "
                    + "and triggers are counted. Otherwise, list the allowed values with `--allow NAME=VALUE`.";
            }
        }

        return null;
    }

    /// <summary>Tells approvers how much one run can change.</summary>
    internal static string DescribeLimit(IEnumerable<SessionPlan> plans)
    {
        var rows = plans.Max(plan => ListChanges(plan).Sum(step => step.Database!.MaxRows ?? 0L));
        if (rows == 0)
            return "";
        var noun = rows == 1 ? "row" : "rows";
        return $" With any value, a run changes at most {rows} {noun}, including cascades and triggers.";
    }

    private static IEnumerable<PlannedStep> ListChanges(SessionPlan plan) =>
        GrantBinding.ListCommandSteps(plan).Where(step => UsesPlaceholder(step) && step.Database!.CanWrite);

    private static bool UsesPlaceholder(PlannedStep step) => SqlStepRules.IsSql(step) && step.Command.Argv.Skip(1).Contains(Placeholder);

    private static PlannedStep CountAllRows(PlannedStep step) => step with { Database = step.Database! with { CountsAllRows = true } };
}
