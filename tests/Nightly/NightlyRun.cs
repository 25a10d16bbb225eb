namespace Cavra.Actors.Nightly;

/// <summary>The run with <c>CAVRA_NIGHTLY=1</c>, which adds the exhaustive variants of behaviors that every run tests.</summary>
internal static class NightlyRun
{
    public static bool IsActive { get; } = Environment.GetEnvironmentVariable("CAVRA_NIGHTLY") == "1";
}
