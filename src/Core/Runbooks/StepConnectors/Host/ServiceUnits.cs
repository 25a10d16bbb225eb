namespace Cavra.Actors.Runbooks.StepConnectors.Host;

/// <summary>Names of the service manager's units.</summary>
public static class ServiceUnits
{
    private const int MaxName = 255;

    /// <summary>Whether a text names one unit: no pattern, no option, no path.</summary>
    public static bool IsName(string text) =>
        text.Length is > 0 and <= MaxName && char.IsAsciiLetterOrDigit(text[0])
        && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_' or '@' or ':' or '\\');

    /// <summary>The full name: a name without a type is a service, as systemctl reads it.</summary>
    public static string Full(string name) => HasType(name) ? name : name + ".service";

    private static bool HasType(string name) =>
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
