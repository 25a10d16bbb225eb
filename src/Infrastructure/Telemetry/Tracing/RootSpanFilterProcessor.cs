using System.Diagnostics;
using OpenTelemetry;

namespace Cavra.Actors.Telemetry.Tracing;

/// <summary>Drops root spans from the given sources, along with their descendants.</summary>
internal sealed class RootSpanFilterProcessor(ImmutableArray<string> sources) : BaseProcessor<Activity>
{
    /// <inheritdoc/>
    public override void OnStart(Activity data)
    {
        if (data.ParentSpanId != default || !sources.Contains(data.Source.Name, StringComparer.Ordinal)) return;
        data.ActivityTraceFlags &= ~ActivityTraceFlags.Recorded;
        data.IsAllDataRequested = false;
    }
}
