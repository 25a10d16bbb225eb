namespace Cavra.Actors.Redaction.Rules;

/// <summary>Recognizes a switch, path or template after a keyword. The setting scanner then judges the whole value.</summary>
internal static class PlainValueDetector
{
    private static readonly string[] Switches = ["yes", "no", "on", "off", "true", "false", "none", "null", "<none>", "{"];
    private static readonly string[] ReferenceStarts =
        ["/etc/", "/var/", "/usr/", "/run/", "/opt/", "/srv/", "/home/", "/root/", "/path/", "~/.", "$dir/", "%{", "%("];

    /// <summary>Returns whether more text is needed to decide.</summary>
    internal static bool MayBecomePlain(ReadOnlySpan<byte> value) => IsStartOfAny(value, Switches) || IsStartOfAny(value, ReferenceStarts);

    internal static bool IsSwitch(ReadOnlySpan<byte> value)
    {
        foreach (var word in Switches)
            if (Ascii.EqualsIgnoreCase(value, word))
                return true;
        return false;
    }

    internal static bool IsReferenceStart(ReadOnlySpan<byte> value)
    {
        foreach (var start in ReferenceStarts)
            if (Ascii.Equals(value, start))
                return true;
        return false;
    }

    private static bool IsStartOfAny(ReadOnlySpan<byte> value, string[] words)
    {
        foreach (var word in words)
            if (value.Length <= word.Length && Ascii.EqualsIgnoreCase(value, word.AsSpan(0, value.Length)))
                return true;
        return false;
    }
}
