using System.Diagnostics;
using OpenTelemetry;

namespace Cavra.Actors.Telemetry.Tracing;

/// <summary>Leaves out spans of some sources that belong to no trace yet, and with them all that they contain.</summary>
internal sealed class RootlessSpans(ImmutableArray<string> sources) : BaseProcessor<Activity>
{
    /// <inheritdoc/>
    public override void OnStart(Activity data)
    {
        if (data.ParentSpanId != default || !sources.Contains(data.Source.Name, StringComparer.Ordinal)) return;
        data.ActivityTraceFlags &= ~ActivityTraceFlags.Recorded;
        data.IsAllDataRequested = false;
    }
}
