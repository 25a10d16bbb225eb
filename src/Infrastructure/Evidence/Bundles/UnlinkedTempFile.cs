using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Evidence.Bundles;

/// <summary>Creates temporary files that are unlinked immediately, so they disappear with the process however it exits.</summary>
public static class UnlinkedTempFile
{
    /// <summary>Creates a temporary file and opens it for reading and writing.</summary>
    /// <exception cref="IOException">The file cannot be created in the temporary directory.</exception>
    public static FileStream Create() => PrivateFile.CreateTemporary(Path.GetTempPath());
}
