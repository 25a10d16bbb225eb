using Cavra.Actors.Queries;

namespace Cavra.Actors.Application.Workers;

/// <summary>Bytes that the files may take which steps keep.</summary>
/// <param name="Limits">The limits.</param>
/// <param name="Variables">The names of their settings, for error messages.</param>
public sealed record KeptFileSettings(KeptFileLimits Limits, (string File, string Run, string All) Variables)
{
    /// <summary>Bytes that the next file may have, and the setting that says so.</summary>
    /// <param name="ofRun">What the files of its run take.</param>
    /// <param name="ofAll">What those of its tenant take.</param>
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
