using System.Diagnostics;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Kubernetes.Pods;

namespace Cavra.Actors.WorkerAgent.Tests.Kubernetes;

/// <summary>Runs what a container runs for a transfer, in a real shell.</summary>
public sealed class PodCopyScriptTests : IDisposable
{
    private static readonly byte[] Content = [.. Enumerable.Range(0, 1000).Select(number => (byte)number)];

    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("a $file")]
    [InlineData(".")]
    public async Task UploadAndDownload_KeepEveryByte(string path)
    {
        (await RunAsync(CreateUpload(path), Content)).ExitCode.ShouldBe(0);
        var (exitCode, output) = await RunAsync(new("a $file") { Pod = "web" }, []);

        exitCode.ShouldBe(0);
        using var stream = new MemoryStream(output);
        (await PodCopyScript.ReadSizeAsync(stream, default)).ShouldBe(Content.Length);
        output[(int)stream.Position..].ShouldBe(Content);
    }

    [Fact]
    public async Task Upload_EndsEarly_LeavesTheOldFile()
    {
        await File.WriteAllTextAsync(Path.Combine(_folder, "config"), "old");

        (await RunAsync(CreateUpload("config"), Content[..500])).ExitCode.ShouldBe(1);

        (await File.ReadAllTextAsync(Directory.GetFiles(_folder).ShouldHaveSingleItem())).ShouldBe("old");
    }

    [Theory]
    [InlineData("echo a >file", 0)]
    [InlineData("echo a >plain; ln -s plain file", 0)]
    [InlineData("echo a >.env; ln -s .env file", 1)]
    [InlineData("echo a >prod; ln -s prod .env; ln -s .env file", 1)]
    [InlineData("echo a >.env; ln .env file", 1)]
    [InlineData("echo '-----BEGIN RSA PRIVATE KEY-----' >file", 1)]
    public async Task DownloadOfAgent_LeadsToCredentials_SendsNothing(string setup, int expectedExitCode)
    {
        using (var shell = Process.Start(new ProcessStartInfo("sh", ["-c", setup]) { WorkingDirectory = _folder })!)
            await shell.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(1));

        var (exitCode, output) = await RunAsync(new("file") { Pod = "web", RefusedPaths = @"/\.env(/|$)" }, []);

        exitCode.ShouldBe(expectedExitCode);
        (output.Length == 0).ShouldBe(expectedExitCode != 0);
    }

    private static FileCopy CreateUpload(string path) => new(path, new("", "a $file", Content.Length, "", "640")) { Pod = "web" };

    private async Task<(int ExitCode, byte[] Output)> RunAsync(FileCopy copy, byte[] input)
    {
        var command = PodCopyScript.ListArguments(copy).SkipWhile(word => word != "--").ToList();
        var start = new ProcessStartInfo(command[1], command[2..])
        {
            WorkingDirectory = _folder,
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        using var process = Process.Start(start)!;
        await using (var stream = process.StandardInput.BaseStream)
            await stream.WriteAsync(input);

        using var output = new MemoryStream();
        await process.StandardOutput.BaseStream.CopyToAsync(output).WaitAsync(TimeSpan.FromMinutes(1));
        await process.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(1));
        return (process.ExitCode, output.ToArray());
    }
}
