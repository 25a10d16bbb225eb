namespace Cavra.Actors.Runbooks.Model;

/// <summary>A number of hosts, either absolute or as a percentage of the total.</summary>
public readonly record struct HostCountOrPercent(int Value, bool IsPercent)
{
    /// <summary>Parses a count such as <c>2</c> or a percentage such as <c>10%</c>.</summary>
    public static bool TryParse(string text, out HostCountOrPercent share)
    {
        var isPercent = text.EndsWith('%');
        var number = isPercent ? text[..^1] : text;
        var isValid =
            int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var value) && value >= 1 && (!isPercent || value <= 100);
        share = new HostCountOrPercent(value, isPercent);
        return isValid;
    }

    /// <summary>Returns the absolute count for a total number of hosts, rounded down and clamped between one and the total.</summary>
    public int ToAbsoluteCount(int totalHosts) => Math.Clamp(IsPercent ? totalHosts * Value / 100 : Value, 1, Math.Max(1, totalHosts));

    /// <inheritdoc/>
    public override string ToString() => Value.ToString(CultureInfo.InvariantCulture) + (IsPercent ? "%" : "");
}

/// <summary>The rollout settings of a step, as written in the runbook.</summary>
/// <param name="AtOnce">The maximum number of hosts that run in parallel. Defaults to one.</param>
/// <param name="StopAfter">The number of failed hosts after which no more hosts start. Defaults to one.</param>
/// <param name="Canary">The number of hosts that run first and must succeed. Defaults to none.</param>
public sealed record RolloutRule(HostCountOrPercent AtOnce, HostCountOrPercent StopAfter, int Canary)
{
    /// <summary>The default rollout: one host at a time, stopping at the first failure.</summary>
    public static RolloutRule Default { get; } = new(new HostCountOrPercent(1, false), new HostCountOrPercent(1, false), 0);
}
