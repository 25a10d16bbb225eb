namespace Cavra.Actors.Hosts.Calls;

/// <summary>
/// The markers that delimit a command's output within the streams of a connector's process. Text before <paramref name="Begin"/> comes from
/// the connector. On standard error, <paramref name="End"/> is followed by the exit code and a line feed.
/// </summary>
public sealed record CommandOutputMarkers(string Begin, string End)
{
    /// <summary>The line on standard output with which a host asks for the step's next file.</summary>
    public string FileRequest => Begin.TrimEnd('\n') + "-send";
}
