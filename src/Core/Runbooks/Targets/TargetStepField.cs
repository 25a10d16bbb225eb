using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Runbooks.Targets;

/// <summary>Defines and validates the step field <c>target</c>, which all kinds without a field of their own share.</summary>
internal static class TargetStepField
{
    public const string ChangeRuleId = TargetChange.RulePrefix + "target-changed";

    private const string Name = TargetReference.Field;
    private const string LoginName = "login";

    private static readonly TextShape Shape = new("The cloud that the step uses, as cloud/NAME.", TargetReference.MaxLength);

    private static readonly TextShape LoginShape = new(
        "Set to read to give the step the cloud's read login, although its command is no proven read.", 16, "^read$", "read");

    public static StepField Definition { get; } = StepField.CreateStringField(Name, Shape, s => s.Target, (s, v) => s.Target = v) with
    {
        EffectDescription = "the target",
        GetDisplayValues = s => StepFieldSchemas.ToArrayOrEmpty(s.WorkerTarget?.ToReference().ToString()),
        GetDigestValues = s => StepFieldSchemas.ToArrayOrEmpty(s.WorkerTarget?.ToStepTarget().Digest),
        IsInDigest = true,
    };

    public static StepField LoginDefinition { get; } = StepField.CreateStringField(LoginName, LoginShape, s => s.Login, (s, v) => s.Login = v) with
    {
        GetDisplayValues = s => StepFieldSchemas.ToArrayOrEmpty(s.Login),
        IsInDigest = true,
    };

    public static IEnumerable<(string Field, string Message)> ValidateStep(RunbookStep step)
    {
        if (step.Target is not null && FindProblem(step) is { } problem)
            yield return (Name, problem);
        if (step is { Login: not null, Target: null })
            yield return (LoginName, "'login' applies only to a step with `target: cloud/NAME`.");
    }

    private static string? FindProblem(RunbookStep step)
    {
        if (TargetReference.Parse(step.Target) is not { } target)
            return "Write a target as KIND/NAME. To name hosts, use `hosts`. To name locks, use `targets`.";
        if (target.Kind == TargetKindNames.Host)
            return "Name a host with `hosts`.";
        if (TargetKindNames.HasOwnField(target.Kind))
            return $"Name a {target.Kind} with `{target.Kind}`.";
        var runsOnWorker = step.Connector == StepConnectorRegistry.Default
            || StepConnectorRegistry.FindByName(step.Connector) is { RunsModule: true };
        if (!runsOnWorker || step is not { Hosts.IsEmpty: true, Cluster: null, Database: null, Ask: null })
            return "A step with a target runs its command on the worker, so it cannot have hosts, a cluster, a database or another connector.";
        return null;
    }
}
