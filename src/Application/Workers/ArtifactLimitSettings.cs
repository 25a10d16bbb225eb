using Cavra.Actors.Queries;

namespace Cavra.Actors.Application.Workers;

/// <summary>Size limits for the artifacts that steps save.</summary>
/// <param name="Limits">The size limits per file, per run and per tenant.</param>
/// <param name="SettingNames">The names of the settings that define the limits, for error messages.</param>
public sealed record ArtifactLimitSettings(ArtifactSizeLimits Limits, (string File, string Run, string All) SettingNames)
{
    /// <summary>Returns the maximum size of the next artifact, and the setting that limits it.</summary>
    /// <param name="sessionBytes">Bytes already used by the run's artifacts.</param>
    /// <param name="tenantBytes">Bytes already used by the tenant's artifacts.</param>
    public (long Bytes, string Variable) GetAvailableSpace(long sessionBytes, long tenantBytes)
    {
        var (bytes, setting) = new[]
        {
            (Limits.MaxFileBytes, SettingNames.File),
            (Limits.MaxSessionBytes - sessionBytes, SettingNames.Run),
            (Limits.MaxTenantBytes - tenantBytes, SettingNames.All),
        }.MinBy(room => room.Item1);
        return (Math.Max(0, bytes), setting);
    }
}
