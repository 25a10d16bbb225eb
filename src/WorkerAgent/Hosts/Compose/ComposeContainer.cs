namespace Cavra.Actors.WorkerAgent.Hosts.Compose;

/// <summary>A container that exists, or that an earlier command will have created.</summary>
/// <param name="Image">The name by which it found its image.</param>
/// <param name="Hash">Compose's hash of the service's configuration.</param>
internal sealed record ComposeContainer(string Service, string Image, string ImageId, string Hash)
{
    internal const int FieldCount = 14;

    /// <summary>Null until the container exists.</summary>
    internal string? Id { get; init; }

    internal bool IsRunning { get; init; }

    /// <summary>Whether <c>docker compose run</c> created it.</summary>
    internal bool IsOneOff { get; init; }

    /// <summary>Whether only an unknown digest decides if it is replaced.</summary>
    internal bool MayBeKept { get; init; }

    internal string[] Volumes { get; init; } = [];

    internal string[] Networks { get; init; } = [];

    internal IEnumerable<string> AnonymousVolumes => Volumes.Where(name => name.Length == 64 && name.All(char.IsAsciiHexDigitLower));

    /// <summary>Reads a line of <c>read_containers</c>.</summary>
    internal static ComposeContainer FromFields(string[] fields) => new(Service: fields[3], Image: fields[8], ImageId: fields[7], Hash: fields[9])
    {
        Id = fields[1],
        IsRunning = fields[4] is "running" or "restarting" or "paused",
        IsOneOff = fields[11] == "oneoff",
        Volumes = fields[12].Split(',')[1..],
        Networks = fields[13].Split(',')[1..],
    };
}
