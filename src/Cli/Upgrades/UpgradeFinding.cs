namespace Cavra.Actors.Cli.Upgrades;

/// <summary>One difference between the releases, and what to do about it.</summary>
internal sealed record UpgradeFinding(string Code, string Detail)
{
    /// <summary>Reports something that could not be compared, so that silence always means that nothing differs.</summary>
    internal static UpgradeFinding CreateUnchecked(string reason) => new("unchecked", "Not compared: " + reason);
}
