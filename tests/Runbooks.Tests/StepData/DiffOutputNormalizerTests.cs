using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Tests.StepData;

/// <summary>Tests that the digest of a diff ignores volatile parts, such as timestamps, but reflects real differences.</summary>
public sealed class DiffOutputNormalizerTests
{
    private static readonly StepOutputRule Rule = new("effect", null, null, null) { Ignore = [] };

    [Fact]
    public void Digest_TimestampsInDiffHeader_AreIgnored()
    {
        var diff = CreateDiff("2026-12-23 03:24:08.617 +0000", "2026-12-23 03:24:36.663 +0000", "8443");

        ComputeDigest(diff).ShouldBe(ComputeDigest(CreateDiff("2026-12-23 03:24:08.617 +0000", "2026-12-23 03:31:00.001 +0000", "8443")));
        ComputeDigest(diff).ShouldNotBe(ComputeDigest(CreateDiff("2026-12-23 03:24:08.617 +0000", "2026-12-23 03:24:36.663 +0000", "9443")));
        DiffOutputNormalizer.RemoveVolatileParts(diff).ShouldStartWith("--- /etc/web.conf\n+++ -\n@@ -1,4 +1,4 @@\n");
    }

    [Fact]
    public void Digest_KubectlDiff_IgnoresTempFoldersButNotObjectNames()
    {
        static string CreateKubectlDiff(string live, string merged, string name) => $"""
            diff -u -N /tmp/LIVE-{live}/{name} /tmp/MERGED-{merged}/{name}
            --- /tmp/LIVE-{live}/{name}	2026-12-23 03:24:08.617 +0000
            +++ /tmp/MERGED-{merged}/{name}	2026-12-23 03:24:08.{live} +0000
            @@ -6 +6 @@
            -  replicas: 2
            +  replicas: 3

            """;

        ComputeDigest(CreateKubectlDiff("101", "202", "apps.v1.Deployment.shop.web")).ShouldBe(ComputeDigest(CreateKubectlDiff("303", "404", "apps.v1.Deployment.shop.web")));
        ComputeDigest(CreateKubectlDiff("101", "202", "apps.v1.Deployment.shop.web")).ShouldNotBe(ComputeDigest(CreateKubectlDiff("101", "202", "apps.v1.Deployment.shop.db")));
    }

    [Theory]
    [InlineData("would copy /tmp/cavra.RANDOM/config/web.conf\n")]
    [InlineData("--- /etc/web.conf\n+++ /tmp/tmp.RANDOM\n@@ -1 +1 @@\n-a\n+b\n")]
    [InlineData("diff -ru /etc/web/a /var/tmp/tmp.RANDOM/a\n--- /etc/web/a\n+++ /var/tmp/tmp.RANDOM/a\n@@ -1 +1 @@\n-a\n+b\n")]
    public void Digest_TemporaryPaths_AreIgnored(string text) =>
        ComputeDigest(text.Replace("RANDOM", "a1B2c3D4e5", StringComparison.Ordinal))
            .ShouldBe(ComputeDigest(text.Replace("RANDOM", "Zz9Yy8Xx7W", StringComparison.Ordinal)));

    [Fact]
    public void Digest_TemporaryFilesToDelete_AreNotIgnored() =>
        ComputeDigest("would delete /tmp/tmp.a1B2c3D4e5\n").ShouldNotBe(ComputeDigest("would delete /tmp/tmp.Zz9Yy8Xx7W\n"));

    [Fact]
    public void Digest_TimestampsInFileContent_AreNotIgnored()
    {
        static string CreateDiffWithDate(string until) => $"--- a\n+++ b\n@@ -1 +1 @@\n--- valid until\t{until}\n+++ valid\n";

        ComputeDigest(CreateDiffWithDate("2026-12-31")).ShouldNotBe(ComputeDigest(CreateDiffWithDate("2030-12-31")));
    }

    private static string CreateDiff(string oldTimestamp, string newTimestamp, string port) =>
        $"--- /etc/web.conf\t{oldTimestamp}\n+++ -\t{newTimestamp}\n@@ -1,4 +1,4 @@\n-port = 443\n+port = {port}\n root = /var/www\n";

    private static string ComputeDigest(string text) => StepOutputReader.ExtractValue(Rule, text, out _).ShouldNotBeNull();
}
