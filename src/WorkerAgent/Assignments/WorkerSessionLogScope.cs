using System.Collections;
using Cavra.Actors.Identity;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Assignments;

/// <summary>A logging scope that adds the session's tenant ID and trace ID to each log record.</summary>
internal sealed class WorkerSessionLogScope(SessionFrame frame, TenantId? tenant) : IEnumerable<KeyValuePair<string, object?>>
{
    /// <inheritdoc/>
    public IEnumerator<KeyValuePair<string, object?>> GetEnumerator()
    {
        if (tenant is { } tenantId)
            yield return new("TenantId", tenantId.Value);
        if (frame.Traceparent is { Length: 55 } traceparent)
            yield return new("TraceId", traceparent[3..35]);
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
