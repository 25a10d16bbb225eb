using Cavra.Actors.Application.Notifications;

namespace Cavra.Actors.Silo.Tests.Notifications;

public sealed class PrivateDiffFilterTests
{
    [Theory]
    [InlineData("@@ -3,1 +3,1 @@\n-level=1\n+level=2\n", false)]
    [InlineData("@@ -2,2 +2,2 @@\n name=a\n-level=1\n+level=2\n", true)]
    public void Edit_WithoutContext_ShowsOnlyItsPath(string hunk, bool isShown)
    {
        var shown = PrivateDiffFilter.FilterCommand($"#!cavra edit /etc/a\n# version: bc7da2d513825043\n{hunk}");

        shown.ShouldStartWith("edit /etc/a");
        shown.Contains("level", StringComparison.Ordinal).ShouldBe(isShown);
    }
}
