using System.Diagnostics;
using Cavra.Actors.Importers.Inventories;
using Cavra.Actors.Testing.Facts;

namespace Cavra.Actors.Importers.Tests.Inventories;

/// <summary>Compares imported jump hosts with what <c>ssh -G</c> reports, which makes no connection.</summary>
public sealed class SshJumpHostDifferentialTests
{
    [Theory]
    [InlineData("ProxyJump admin@gate:2022", "ssh://admin@gate:2022")]
    [InlineData("ProxyJump gate", "gate")]
    [InlineData("ProxyJump %r@gate-%n:2022", "-l deploy -p 2022 gate-web")]
    [InlineData("ProxyJump ssh://ann%40corp@gate:2022", "ssh://ann%40corp@gate:2022")]
    [InlineData("ProxyCommand ssh -W %h:%p %r@gate", "deploy@gate")]
    [InlineData("ProxyCommand ssh -W %h:%p -o User=admin -oPort=2022 gate", "-o User=admin -oPort=2022 gate")]
    [InlineData("ProxyCommand ssh -W %h:%p -o 'port 2022' -p 2023 gate", "-o port=2022 -p 2023 gate")]
    [InlineData("ProxyCommand ssh -l first -W %h:%p second@gate", "-l first second@gate")]
    [InlineData("ProxyCommand ssh ssh://first@gate:2022 -l second -p 2023 -W %h:%p", "ssh://first@gate:2022 -l second -p 2023")]
    public async Task Read_JumpHost_HasTheAddressUserAndPortThatSshUses(string option, string jumpArguments)
    {
        TestPrograms.Require("ssh");
        var config = $"Host web\n  User deploy\n  {option}\nHost gate*\n  HostName %h.example.com\n  User ops\n  Port 2200\n";

        var hosts = HostFileTestHelper.ReadFile(config).Hosts;

        var jump = hosts.Single(h => h.Name == hosts.Single(target => target.Name == "web").JumpHost);
        var expected = await ReadSshSettingsAsync(config, jumpArguments.Split(' '));
        $"{jump.User} {jump.Address} {jump.Port}".ShouldBe($"{expected["user"].Single()} {expected["hostname"].Single()} {expected["port"].Single()}");
    }

    [Theory]
    [InlineData("ProxyJump %u@gate")]
    [InlineData("ProxyCommand ssh -p %p -W %h:%p gate")]
    [InlineData("ProxyCommand ssh -o HostName=192.0.2.9 -W %h:%p gate")]
    [InlineData("ProxyCommand ssh -o ProxyJump=outer -W %h:%p gate")]
    public void Read_JumpHostThatCannotBeKept_IsReported(string option) =>
        HostFileTestHelper.ReadFile($"Host web\n  {option}\n").Warnings.Single().ShouldMention("web ... skipped");

    [Fact]
    public void Read_MoreSkippedHostsThanWarnings_NamesThemAll()
    {
        var names = string.Join(' ', Enumerable.Range(1, 25).Select(n => $"web-{n}"));

        HostFileTestHelper.ReadFile($"Host {names}\n  ProxyJump %u@gate\n").Warnings.Single().ShouldMention("web-1, ... web-25 ");
    }

    [Theory]
    [InlineData("Match host *.example.com\n  Port 2201\nMatch host web\n  User wrong")]
    [InlineData("Match originalhost WEB,db !host other\n  Port 2202")]
    [InlineData("Match all\n  User shop\nMatch user shop\n  Port 2203")]
    [InlineData("Match final host web.example.com\n  Port 2204\nHost web.example.com\n  User second")]
    [InlineData("Match canonical all\n  Port 2205\nHost web.example.com\n  User never")]
    public async Task Read_MatchBlock_HasTheAddressUserAndPortThatSshUses(string blocks)
    {
        TestPrograms.Require("ssh");
        var config = $"Host web\n  HostName %h.example.com\n{blocks}\n";

        var host = HostFileTestHelper.ReadFile(config).Hosts.Single(h => h.Name == "web");

        var expected = await ReadSshSettingsAsync(config, ["web"]);
        $"{host.User ?? Environment.UserName} {host.Address} {host.Port ?? 22}"
            .ShouldBe($"{expected["user"].Single()} {expected["hostname"].Single()} {expected["port"].Single()}");
    }

    [Theory]
    [InlineData("web")]
    [InlineData("db")]
    public async Task Read_IncludeWithinBlock_AppliesOnlyWhereThatBlockDoes(string name)
    {
        TestPrograms.Require("ssh");
        const string Included = "Host web db\n  Port 2206\nHost other\n";
        const string Config = "Host web\nInclude FILE\n  User shop\nHost *\n  User ops\n  Port 2207\n";
        var path = Path.GetTempFileName();
        await File.WriteAllTextAsync(path, Included);
        var expected = await ReadSshSettingsAsync(Config.Replace("FILE", path, StringComparison.Ordinal), [name]);
        File.Delete(path);

        var host = HostFileTestHelper.ReadFile(
            Config.Replace("Include FILE", $"{SshConfigLogins.IncludeStart}\n{Included}{SshConfigLogins.IncludeEnd}", StringComparison.Ordinal))
            .Hosts.Single(h => h.Name == name);

        $"{host.User} {host.Port}".ShouldBe($"{expected["user"].Single()} {expected["port"].Single()}");
    }

    private static async Task<ILookup<string, string>> ReadSshSettingsAsync(string config, string[] arguments)
    {
        var path = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(path, config);
            using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
            using var ssh = Process.Start(
                new ProcessStartInfo("ssh", ["-G", "-T", "-F", path, .. arguments]) { RedirectStandardOutput = true, UseShellExecute = false })!;
            var output = await ssh.StandardOutput.ReadToEndAsync(timeout.Token);
            return output.Split('\n').Select(line => line.Split(' ', 2)).ToLookup(parts => parts[0], parts => parts[^1], StringComparer.Ordinal);
        }
        finally
        {
            File.Delete(path);
        }
    }
}
