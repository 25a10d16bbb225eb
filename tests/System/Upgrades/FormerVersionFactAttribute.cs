namespace Cavra.Actors.SystemTests.Upgrades;

/// <summary>Marks a test that requires the binaries of an older version, and skips it if they are missing.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class FormerVersionFactAttribute : FactAttribute
{
    public FormerVersionFactAttribute()
    {
        if (Programs is null) Skip = "needs an older version's programs: .ci/upgrade COMMIT builds them";
    }

    /// <summary>The directory of the older version's binaries (<c>CAVRA_FORMER</c>), with one subdirectory per project.</summary>
    public static string? Programs => Environment.GetEnvironmentVariable("CAVRA_FORMER");
}
