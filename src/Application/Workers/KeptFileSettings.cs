using Cavra.Actors.Queries;

namespace Cavra.Actors.Application.Workers;

/// <summary>Size limits for the artifacts that steps save.</summary>
/// <param name="Limits">The size limits per file, per run and per tenant.</param>
/// <param name="Variables">The names of the settings that define the limits, for error messages.</param>
public sealed record KeptFileSettings(KeptFileLimits Limits, (string File, string Run, string All) Variables)
{
    /// <summary>Returns the maximum size of the next artifact, and the setting that limits it.</summary>
    /// <param name="ofRun">Bytes already used by the run's artifacts.</param>
    /// <param name="ofAll">Bytes already used by the tenant's artifacts.</param>
    public (long Bytes, string Variable) Room(long ofRun, long ofAll)
    {
        var (bytes, setting) = new[]
        {
            (Limits.File, Variables.File),
            (Limits.Run - ofRun, Variables.Run),
            (Limits.All - ofAll, Variables.All),
        }.MinBy(room => room.Item1);
        return (Math.Max(0, bytes), setting);
    }
}
