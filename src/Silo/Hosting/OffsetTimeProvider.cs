namespace Cavra.Actors.Silo.Hosting;

/// <summary>The system clock shifted by <c>CAVRA_CLOCK_OFFSET</c>. Timers are not affected by the offset.</summary>
internal sealed class OffsetTimeProvider(TimeSpan offset) : TimeProvider
{
    /// <inheritdoc/>
    public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + offset;
}
