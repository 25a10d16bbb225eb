using System.Security.Cryptography;

namespace Cavra.Actors.Testing.Keys;

/// <summary>Creates installation key files in the format of <c>openssl rand -base64 32</c>.</summary>
public static class TestInstallationKey
{
    private static readonly Lazy<string> SharedKeyPath = new(CreateSharedFile);

    /// <summary>The path of a key file that all servers in this test process share, so that one server can reuse another's database.</summary>
    public static string SharedPath => SharedKeyPath.Value;

    private static string CreateSharedFile()
    {
        var folder = Directory.CreateTempSubdirectory("cavra-key-").FullName;
        AppDomain.CurrentDomain.ProcessExit += (_, _) => Directory.Delete(folder, recursive: true);
        return CreateFile(Path.Combine(folder, "installation.key"));
    }

    /// <summary>Creates a file with a random key and returns its path.</summary>
    public static string CreateFile(string path)
    {
        File.WriteAllText(path, Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)) + "\n");
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        return path;
    }
}
