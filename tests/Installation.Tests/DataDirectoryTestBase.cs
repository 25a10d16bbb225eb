using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Installation.Tests;

/// <summary>A base class that gives each test a temporary data directory and deletes it afterwards.</summary>
public abstract class DataDirectoryTestBase : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-installation-").FullName;

    protected DataDirectory Data => DataDirectory.FromConfiguredPath("data", _folder);

    public void Dispose()
    {
        Directory.Delete(_folder, recursive: true);
        GC.SuppressFinalize(this);
    }
}
