namespace Cavra.Actors.Runbooks.StepConnectors.Host;

/// <summary>Validates and normalizes systemd unit names.</summary>
public static class SystemdUnitName
{
    private const int MaxLength = 255;

    /// <summary>Returns whether the text names exactly one unit, rather than a pattern, an option or a path.</summary>
    public static bool IsValid(string text) =>
        text.Length is > 0 and <= MaxLength && char.IsAsciiLetterOrDigit(text[0])
        && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_' or '@' or ':' or '\\');

    /// <summary>Appends <c>.service</c> to a unit name that has no type suffix, as <c>systemctl</c> does.</summary>
    public static string AddDefaultSuffix(string name) => HasTypeSuffix(name) ? name : name + ".service";

    private static bool HasTypeSuffix(string name) =>
        name.LastIndexOf('.') is var dot and > 0
        && name[(dot + 1)..]
            is "service"
                or "socket"
                or "timer"
                or "target"
                or "mount"
                or "path"
                or "slice"
                or "scope"
                or "device"
                or "swap"
                or "automount";
}
