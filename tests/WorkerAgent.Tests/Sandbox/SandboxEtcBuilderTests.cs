using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Sandbox;

/// <summary>Tests which parts of /etc are copied into sandboxes. A temporary folder simulates the machine's root.</summary>
public sealed class SandboxEtcBuilderTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-etc-").FullName;
    private readonly string _root;

    public SandboxEtcBuilderTests()
    {
        _root = Path.Combine(_folder, "machine");
        Directory.CreateDirectory(_root + "/etc");
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    // Debian and Ubuntu link to individual files. Fedora and Arch link to folders.
    [InlineData("/usr/lib/jvm/java-99-openjdk-arm64/lib/jvm.cfg", "/etc/java-99-openjdk/jvm-arm64.cfg", "java-99-openjdk/jvm-arm64.cfg")]
    [InlineData("/usr/lib/jvm/vendor-99/conf/security/policy/limited/x", "/etc/vendor/x", "vendor/x")]
    [InlineData("/usr/lib/jvm/java-99-openjdk/conf", "/etc/java/java-99-openjdk/conf", "java/java-99-openjdk/conf/java.security")]
    [InlineData("/usr/lib/python3.99/sitecustomize.py", "/etc/python3.99/sitecustomize.py", "python3.99/sitecustomize.py")]
    [InlineData("/usr/lib64/python3.99/x", "../../../etc/python3.99/x", "python3.99/x")]
    [InlineData("/usr/lib/R/etc/Renviron", "/etc/R/Renviron", "R/Renviron")]
    [InlineData("/etc/alternatives/fpc.cfg", "/etc/fpc-9.cfg", "fpc-9.cfg")]
    public void BuildEtcFolder_RuntimeLinksIntoEtc_CopiesTarget(string link, string target, string file)
    {
        CreateFile("etc/" + file, "setting");
        CreateLink(link, target);

        File.ReadAllText(Path.Combine(BuildEtcCopy(), file)).ShouldBe("setting");
    }

    [Fact]
    public void BuildEtcFolder_IntermediateLinks_CopiesThem()
    {
        CreateFile("etc/pki/ca-trust/java/cacerts", "certificates");
        CreateLink("/etc/pki/java", "ca-trust/java");
        CreateLink("/usr/lib/jvm/java-99/lib/security/cacerts", "/etc/pki/java/cacerts");

        var copy = BuildEtcCopy();

        new FileInfo(copy + "/pki/java").LinkTarget.ShouldBe("ca-trust/java");
        File.ReadAllText(copy + "/pki/java/cacerts").ShouldBe("certificates");
    }

    [Fact]
    public void BuildEtcFolder_LinkToSensitiveFile_DoesNotCopyIt()
    {
        CreateFile("etc/ssl/private/key", "secret");
        File.SetUnixFileMode(_root + "/etc/ssl/private", UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        CreateFile("etc/shadow", "secret");
        File.SetUnixFileMode(_root + "/etc/shadow", UnixFileMode.UserRead);
        CreateFile("etc/environment", "http_proxy=http://user:secret@proxy");
        CreateFile("etc/passwd", "the host's people");
        CreateLink("/usr/lib/ssl/private", "/etc/ssl/private");
        CreateLink("/usr/lib/ssl/key", "/etc/ssl/private/key");
        CreateLink("/usr/lib/jvm/java-99/shadow", "/etc/shadow");
        CreateLink("/usr/lib/jvm/java-99/passwd", "/etc/passwd");
        CreateLink("/usr/lib/environment.d/99.conf", "/etc/environment");

        var copy = BuildEtcCopy();

        foreach (var file in Directory.EnumerateFiles(copy, "*", SearchOption.AllDirectories).Select(File.ReadAllText))
        {
            file.ShouldNotContain("secret");
            file.ShouldNotContain("people");
        }
    }

    [Fact]
    public void BuildEtcFolder_CircularLinks_Terminates()
    {
        CreateLink("/etc/alternatives/a", "/etc/alternatives/b");
        CreateLink("/etc/alternatives/b", "/etc/alternatives/a");
        CreateLink("/etc/inner", "/etc/inner/inner");
        CreateLink("/usr/lib/jvm/java-99/x", "/etc/inner/x");

        File.Exists(BuildEtcCopy() + "/hosts").ShouldBeTrue();
    }

    private string BuildEtcCopy() => SandboxEtcBuilder.BuildEtcFolder(Path.Combine(_folder, "data"), _root);

    private void CreateFile(string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(_root, path))!);
        File.WriteAllText(Path.Combine(_root, path), text);
    }

    private void CreateLink(string path, string target)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_root + path)!);
        File.CreateSymbolicLink(_root + path, target);
    }
}
