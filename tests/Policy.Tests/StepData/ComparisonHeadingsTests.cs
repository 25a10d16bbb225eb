using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Tests.StepData;

/// <summary>Tests that the digest of a diff ignores volatile parts, such as timestamps, but reflects real differences.</summary>
public sealed class ComparisonHeadingsTests
{
    private static readonly StepOutputRule Rule = new("effect", null, null, null) { Ignore = [] };

    [Fact]
    public void TimesAboveAHunk_DoNotCount()
    {
        var now = Diff("2026-12-23 03:24:08.617 +0000", "2026-12-23 03:24:36.663 +0000", "8443");

        Digest(now).ShouldBe(Digest(Diff("2026-12-23 03:24:08.617 +0000", "2026-12-23 03:31:00.001 +0000", "8443")));
        Digest(now).ShouldNotBe(Digest(Diff("2026-12-23 03:24:08.617 +0000", "2026-12-23 03:24:36.663 +0000", "9443")));
        DiffOutputNormalizer.RemoveVolatileParts(now).ShouldStartWith("--- /etc/web.conf\n+++ -\n@@ -1,4 +1,4 @@\n");
    }

    [Fact]
    public void FoldersOfKubectl_DoNotCount_AndItsObjectsDo()
    {
        static string Of(string live, string merged, string name) => $"""
            diff -u -N /tmp/LIVE-{live}/{name} /tmp/MERGED-{merged}/{name}
            --- /tmp/LIVE-{live}/{name}	2026-12-23 03:24:08.617 +0000
            +++ /tmp/MERGED-{merged}/{name}	2026-12-23 03:24:08.{live} +0000
            @@ -6 +6 @@
            -  replicas: 2
            +  replicas: 3

            """;

        Digest(Of("101", "202", "apps.v1.Deployment.shop.web")).ShouldBe(Digest(Of("303", "404", "apps.v1.Deployment.shop.web")));
        Digest(Of("101", "202", "apps.v1.Deployment.shop.web")).ShouldNotBe(Digest(Of("101", "202", "apps.v1.Deployment.shop.db")));
    }

    [Theory]
    [InlineData("would copy /tmp/cavra.RANDOM/config/web.conf\n")]
    [InlineData("--- /etc/web.conf\n+++ /tmp/tmp.RANDOM\n@@ -1 +1 @@\n-a\n+b\n")]
    [InlineData("diff -ru /etc/web/a /var/tmp/tmp.RANDOM/a\n--- /etc/web/a\n+++ /var/tmp/tmp.RANDOM/a\n@@ -1 +1 @@\n-a\n+b\n")]
    public void TemporaryPaths_DoNotCount(string text) =>
        Digest(text.Replace("RANDOM", "a1B2c3D4e5", StringComparison.Ordinal))
            .ShouldBe(Digest(text.Replace("RANDOM", "Zz9Yy8Xx7W", StringComparison.Ordinal)));

    [Fact]
    public void TemporaryFilesThatWouldBeDeleted_Count() =>
        Digest("would delete /tmp/tmp.a1B2c3D4e5\n").ShouldNotBe(Digest("would delete /tmp/tmp.Zz9Yy8Xx7W\n"));

    [Fact]
    public void TimesInAFile_Count()
    {
        static string Of(string until) => $"--- a\n+++ b\n@@ -1 +1 @@\n--- valid until\t{until}\n+++ valid\n";

        Digest(Of("2026-12-31")).ShouldNotBe(Digest(Of("2030-12-31")));
    }

    private static string Diff(string old, string now, string port) =>
        $"--- /etc/web.conf\t{old}\n+++ -\t{now}\n@@ -1,4 +1,4 @@\n-port = 443\n+port = {port}\n root = /var/www\n";

    private static string Digest(string text) => StepOutputReader.ExtractValue(Rule, text, out _).ShouldNotBeNull();
}
