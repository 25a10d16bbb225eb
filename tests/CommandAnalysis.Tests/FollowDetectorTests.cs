namespace Cavra.Actors.CommandAnalysis.Tests;

public sealed class FollowDetectorTests
{
    [Theory]
    [InlineData("tail -f app.log")]
    [InlineData("sudo tail -n 20 -F /var/log/nginx/*.log")]
    [InlineData("tail -100f app.log")]
    [InlineData("tail --follow=name app.log | grep --line-buffered -i error | cut -c1-80")]
    [InlineData("journalctl -fu nginx")]
    [InlineData("cd /srv && docker compose -f prod.yaml logs --tail 5 -f web 2>&1")]
    [InlineData("kubectl -n shop logs deployment/api --follow")]
    [InlineData("dmesg -Tw")]
    public void EndlessLog_IsFollow(string text) => FollowDetector.IsFollow(text).ShouldBeTrue();

    [Theory]
    [InlineData("tail app.log")]
    [InlineData("journalctl -ufail2ban")]
    [InlineData("docker compose -f prod.yaml logs")]
    [InlineData("kubectl logs api --follow=false")]
    [InlineData("timeout 10 tail -f app.log")]
    [InlineData("tail --pid=7 -f /dev/null")]
    [InlineData("tail -f app.log | grep -m1 ready")]
    [InlineData("tail -f app.log | sed /ready/q")]
    [InlineData("tail -f app.log | head")]
    [InlineData("tail -f app.log &")]
    [InlineData("tail -f app.log; curl -f localhost")]
    public void CommandThatEndsOrWaits_IsNoFollow(string text) => FollowDetector.IsFollow(text).ShouldBeFalse();
}
