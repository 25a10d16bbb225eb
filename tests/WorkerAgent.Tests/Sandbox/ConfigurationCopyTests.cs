using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Sandbox;

/// <summary>Tests which parts of /etc are copied into sandboxes. A temporary folder simulates the machine's root.</summary>
public sealed class ConfigurationCopyTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-etc-").FullName;
    private readonly string _root;

    public ConfigurationCopyTests()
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
    public void WhatARuntimeLinksTo_IsThere(string link, string target, string file)
    {
        Lay("etc/" + file, "setting");
        Link(link, target);

        File.ReadAllText(Path.Combine(Copy(), file)).ShouldBe("setting");
    }

    [Fact]
    public void LinksOnTheWay_AreThereToo()
    {
        Lay("etc/pki/ca-trust/java/cacerts", "certificates");
        Link("/etc/pki/java", "ca-trust/java");
        Link("/usr/lib/jvm/java-99/lib/security/cacerts", "/etc/pki/java/cacerts");

        var copy = Copy();

        new FileInfo(copy + "/pki/java").LinkTarget.ShouldBe("ca-trust/java");
        File.ReadAllText(copy + "/pki/java/cacerts").ShouldBe("certificates");
    }

    [Fact]
    public void WhatTheHostKeepsFromOtherUsers_IsNotThere_WhoeverLinksToIt()
    {
        Lay("etc/ssl/private/key", "secret");
        File.SetUnixFileMode(_root + "/etc/ssl/private", UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        Lay("etc/shadow", "secret");
        File.SetUnixFileMode(_root + "/etc/shadow", UnixFileMode.UserRead);
        Lay("etc/environment", "http_proxy=http://user:secret@proxy");
        Lay("etc/passwd", "the host's people");
        Link("/usr/lib/ssl/private", "/etc/ssl/private");
        Link("/usr/lib/ssl/key", "/etc/ssl/private/key");
        Link("/usr/lib/jvm/java-99/shadow", "/etc/shadow");
        Link("/usr/lib/jvm/java-99/passwd", "/etc/passwd");
        Link("/usr/lib/environment.d/99.conf", "/etc/environment");

        var copy = Copy();

        foreach (var file in Directory.EnumerateFiles(copy, "*", SearchOption.AllDirectories).Select(File.ReadAllText))
        {
            file.ShouldNotContain("secret");
            file.ShouldNotContain("people");
        }
    }

    [Fact]
    public void LinksInACircle_EndTheSearch()
    {
        Link("/etc/alternatives/a", "/etc/alternatives/b");
        Link("/etc/alternatives/b", "/etc/alternatives/a");
        Link("/etc/inner", "/etc/inner/inner");
        Link("/usr/lib/jvm/java-99/x", "/etc/inner/x");

        File.Exists(Copy() + "/hosts").ShouldBeTrue();
    }

    private string Copy() => SandboxEtcBuilder.BuildEtcFolder(Path.Combine(_folder, "data"), _root);

    private void Lay(string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(_root, path))!);
        File.WriteAllText(Path.Combine(_root, path), text);
    }

    private void Link(string path, string target)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_root + path)!);
        File.CreateSymbolicLink(_root + path, target);
    }
}
