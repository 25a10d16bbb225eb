using System.Collections;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Assignments;

/// <summary>A logging scope that adds the session, step and trace fields to each log record of a step execution.</summary>
internal sealed class StepLogScope(AssignFrame assignment, PlannedStep? step, CommandFrame command) : IEnumerable<KeyValuePair<string, object?>>
{
    /// <inheritdoc/>
    public IEnumerator<KeyValuePair<string, object?>> GetEnumerator()
    {
        yield return new("TenantId", assignment.TenantId.Value);
        yield return new("SessionId", command.SessionId.Value);
        yield return new("StepNumber", command.StepNumber);
        yield return new("CommandHash", command.Digest);
        if (command.Traceparent is { Length: 55 } traceparent)
            yield return new("TraceId", traceparent[3..35]);
        if (step is null)
            yield break;
        yield return new("SandboxProfile", step.SandboxProfile);
        yield return new("BlastRadius", step.BlastRadius);
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
