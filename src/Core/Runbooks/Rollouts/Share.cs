namespace Cavra.Actors.Runbooks.Rollouts;

/// <summary>A number of hosts, or a percentage of them.</summary>
/// <param name="Value">The number, or the percentage.</param>
/// <param name="IsPercent">Which of the two.</param>
public readonly record struct Share(int Value, bool IsPercent)
{
    /// <summary>Reads <c>2</c> or <c>10%</c>.</summary>
    public static bool TryParse(string text, out Share share)
    {
        var isPercent = text.EndsWith('%');
        var number = isPercent ? text[..^1] : text;
        var isGood =
            int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var value) && value >= 1 && (!isPercent || value <= 100);
        share = new Share(value, isPercent);
        return isGood;
    }

    /// <summary>The number for so many hosts: rounded down, at least one, at most all.</summary>
    public int Of(int hosts) => Math.Clamp(IsPercent ? hosts * Value / 100 : Value, 1, Math.Max(1, hosts));

    /// <inheritdoc/>
    public override string ToString() => Value.ToString(CultureInfo.InvariantCulture) + (IsPercent ? "%" : "");
}

/// <summary>How a runbook goes from host to host, as its author wrote it.</summary>
/// <param name="AtOnce">Most hosts at the same time; one when absent.</param>
/// <param name="StopAfter">Failed hosts after which no further one is begun; one when absent.</param>
/// <param name="Canary">Hosts that go first and must succeed; none when absent.</param>
public sealed record RolloutRule(Share AtOnce, Share StopAfter, int Canary)
{
    /// <summary>One host at a time, and none after the first that fails.</summary>
    public static RolloutRule Careful { get; } = new(new Share(1, false), new Share(1, false), 0);
}
