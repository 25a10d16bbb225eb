namespace Cavra.Actors.Importers.Tests.Inventories;

/// <summary>Tests the import of OpenSSH client configurations. The expected values match the output of <c>ssh -G</c> for each host.</summary>
public sealed class SshConfigImportTests
{
    [Fact]
    public void Read_SeveralMatchingHostBlocks_UsesFirstValue()
    {
        var file = HostFileTestHelper.ReadFile("""
            Host web-1 web-2
                HostName %h.example.com   # not the same machine
                Port 2222
                ProxyJump bastion

            Host db-1
                hostname=192.0.2.5
                User postgres
                ProxyJump ops@gate.example.com:2200

            Host bastion
                ProxyJump none

            Host * !db-1
                User deploy # for all
                Port 22

            Match host x
                User wrong
            """);

        HostFileTestHelper.FormatHosts(file).ShouldBe(
        [
            "bastion deploy@-:22 via ''", "db-1 postgres@192.0.2.5:- via 'gate.example.com'", "gate.example.com ops@-:2200 via ''",
            "web-1 deploy@web-1.example.com:2222 via 'bastion'", "web-2 deploy@web-2.example.com:2222 via 'bastion'",
        ]);
        file.Warnings.ShouldBeEmpty();
    }

    /// <summary>If each name became a separate host, a selector would match the same machine several times.</summary>
    [Fact]
    public void Read_SeveralNamesForOneMachine_MergesIntoOneHost()
    {
        var file = HostFileTestHelper.ReadFile("""
            Host web-1 w1 web-1.example.com
                HostName 10.0.0.11
            Host front
                HostName 10.0.0.11
            Host root-web-1
                HostName 10.0.0.11
                User root
            Host app
                ProxyJump w1
            """);

        HostFileTestHelper.FormatHosts(file).ShouldBe(
        [
            "app ?@-:- via 'web-1'", "root-web-1 root@10.0.0.11:- via ''", "web-1 ?@10.0.0.11:- via '' alias=front w1 web-1.example.com",
        ]);
        file.Warnings.Single().ShouldMention("same address: web-1, root-web-1.");
    }

    /// <summary>A jump host gets the address, port and user that ssh would resolve for it from the same file.</summary>
    [Theory]
    [InlineData("ProxyJump gate-1", "gate-1 ops@gate-1.example.com:2200 via ''", "gate-1")]
    [InlineData("ProxyJump admin@gate-1:2022", "gate-1 admin@gate-1.example.com:2022 via ''", "gate-1")]
    [InlineData("ProxyJump admin@bastion:2222", "bastion-admin admin@10.0.0.1:2222 via ''", "bastion-admin")]
    [InlineData("ProxyJump bastion", null, "bastion")]
    [InlineData("ProxyJump 10.0.0.1", "10.0.0.1 default@-:- via ''", "10.0.0.1")]
    [InlineData("ProxyJump ssh://root@[2001:db8::1]:22", "2001-db8--1 root@2001:db8::1:22 via ''", "2001-db8--1")]
    [InlineData("ProxyCommand ssh -q -W %h:%p admin@gate-1", "gate-1 admin@gate-1.example.com:2200 via ''", "gate-1")]
    [InlineData("ProxyCommand ssh gate-1 nc %h %p", "gate-1 ops@gate-1.example.com:2200 via ''", "gate-1")]
    [InlineData("ProxyJump bastion,gate-1", "gate-1 ops@gate-1.example.com:2200 via 'bastion'", "gate-1")]
    public void Read_ProxyOption_ResolvesJumpHostLikeSsh(string option, string? addedHost, string jumpHost)
    {
        var hosts = HostFileTestHelper.FormatHosts($"""
            Host web-1
                {option}
            Host bastion
                HostName 10.0.0.1
                User ops
            Host gate*
                HostName %h.example.com
                User ops
                Port 2200
            Host *
                User default
            """);

        string[] expected = ["bastion ops@10.0.0.1:- via ''", $"web-1 default@-:- via '{jumpHost}'", .. addedHost is null ? Array.Empty<string>() : [addedHost]];
        hosts.Order(StringComparer.Ordinal).ShouldBe(expected.Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("Host \"\" web\n  HostName 192.0.2.1\n  User deploy\n")]
    [InlineData("Host web\n  HostName 192.0.2.1\nMatch originalhost db,,web\n  User deploy\n")]
    public void Read_EmptyPattern_IsIgnored(string config) =>
        HostFileTestHelper.FormatHosts(HostFileTestHelper.ReadFile(config)).ShouldBe(["web deploy@192.0.2.1:- via ''"]);

    [Fact]
    public void Read_WildcardProxyJump_DoesNotApplyToJumpHost() => HostFileTestHelper.FormatHosts("""
        Host web-1 bastion
        Host *
            ProxyJump bastion
        """).ShouldBe(["bastion ?@-:- via ''", "web-1 ?@-:- via 'bastion'"]);

    [Theory]
    [InlineData("ProxyCommand nc -X 5 -x proxy:1080 %h %p", "web-1 ... ProxyCommand")]
    [InlineData("ProxyJump a:b:c:d:port@", "web-1 ... ProxyJump")]
    [InlineData("Include more", "web-1 ... included file")]
    [InlineData("CanonicalizeHostname yes\nCanonicalDomains example.com", "web-1 ... CanonicalDomains")]
    [InlineData("Match host web-* exec \"on-vpn\"\n  Port 2222", "web-1 ... Match exec")]
    [InlineData("Match user ann\n  HostName other", "web-1 ... Match user")]
    [InlineData("ProxyJump gate\nMatch host gate localuser ann\n  User other", "web-1 ... jump host ... Match localuser")]
    public void Read_UnknownConnection_SkipsOnlyThatHost(string option, string warning)
    {
        var file = HostFileTestHelper.ReadFile($"Host db\n  User ops\nHost web-1\n  {option}\nMatch exec on-vpn\n  Compression yes\n");

        HostFileTestHelper.FormatHosts(file).ShouldBe(["db ops@-:- via ''"]);
        file.Warnings.ShouldMentionEach(warning);
    }
}
