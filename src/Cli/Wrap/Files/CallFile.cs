namespace Cavra.Actors.Cli.Wrap.Files;

internal enum CallFileKind
{
    /// <summary>A file that is sent.</summary>
    Content,

    /// <summary>A file at a destination, of which only the name, the size and the time are sent.</summary>
    Placeholder,
    Directory,
    Link,
}

/// <summary>A local file as it was when the call started.</summary>
internal sealed record CallFile(string FullPath, CallFileKind Kind, long Size, DateTime ChangedAt)
{
    /// <summary>Follows symbolic links.</summary>
    internal static FileInfo Resolve(string fullPath)
    {
        var file = new FileInfo(fullPath);
        return file.LinkTarget is null ? file : new(file.ResolveLinkTarget(returnFinalTarget: true)!.FullName);
    }

    internal static CallFile Read(string fullPath, CallFileKind kind)
    {
        var file = Resolve(fullPath);
        return file.Exists ? new(fullPath, kind, file.Length, file.LastWriteTimeUtc) : new(fullPath, kind, 0, DateTime.UnixEpoch);
    }

    internal bool IsUnchanged() => Read(FullPath, Kind) == this;
}
