using Cavra.Actors.Hosts.Commands;
using static Cavra.Actors.Presets.TeamPlanFixture;

namespace Cavra.Actors.Spelling;

/// <summary>Commands that look like reads but can make changes. They are only planned, and never run.</summary>
public sealed class UnprovenRequestTests
{
    private const string SafeUrls = """
        tools:
          - {program: curl, reads: ["http://app/backup", "http://app/howto/*"]}
          - {program: curl, reads: ["http://app/reset"], profiles: [staging-standard]}
        """;

    [Theory]
    [InlineData("curl -s 'http://app/solr/admin/collections?action=DELETE&name=orders'")]
    [InlineData("curl 'http://app/solr/admin/collections?action=SPLITSHARD'")]
    [InlineData("curl -s 'http://app/manager/text/undeploy?path=/shop'")]
    [InlineData("curl -sG http://app/query --data-urlencode 'q=DROP DATABASE metrics'")]
    [InlineData("curl 'http://app/query?q=show+databases%3Bdrop+database+a'")]
    [InlineData("curl -I app/health app/%64elete/7")]
    [InlineData("curl 'http://app/job/a/buildWithParameters?x=1'")]
    [InlineData("curl 'http://app/stats?reset=true'")]
    [InlineData("wget -qO- http://app/clearcache.php")]
    [InlineData("timeout 5 curl \"http://app/jobs/$(cat id)/cancel\"")]
    [InlineData("curl http://$(hostname):8080/-/reload")]
    [InlineData("for a in status stop; do curl \"http://app/$a\"; done")]
    [InlineData("docker exec app curl localhost/flush")]
    [InlineData("curl http://app/howto/../restart")]
    [InlineData("curl 'http://app/backup?delete=1'")]
    [InlineData("curl http://app/reset")]
    [InlineData("curl 'http://app/manager/jmxproxy/?set=a&att=b&val=c'")]
    [InlineData("nginx -t -c /etc/nginx/new.conf")]
    [InlineData("nginx -Tp /etc/other")]
    public void Compile_ReadThatMayChangeSomething_NeedsApproval(string script) =>
        Describe(FormatScriptStep(script)).ShouldBe("1 by 1 of approver");

    [Theory]
    [InlineData("curl -fsS http://app/health app/metrics app/-/ready 'app/server-status?auto&refresh=5'")]
    [InlineData("curl -H 'X-Path: /delete' http://restart.example.com/")]
    [InlineData("curl 'http://app/solr/admin/collections?action=CLUSTERSTATUS'")]
    [InlineData("curl 'http://app/api/v1/query_range?query=rate(restart_total)&start=1&end=2'")]
    [InlineData("curl -G http://app/query --data-urlencode 'q=SHOW DATABASES'")]
    [InlineData("curl app/_cat/thread_pool/flush app/_nodes/stats/indices/refresh app/backup/status app/api/deployments")]
    [InlineData("curl app/job/a/lastBuild/api/json app/build-info app/cleanup-service/health app/install.sh")]
    [InlineData("curl \"http://app/jobs/$(cat id)/status\"")]
    [InlineData("curl -sf http://app/backup; wget -qO- http://app/howto/restart")]
    [InlineData("for base in http://app http://app/howto; do curl \"$base/backup\"; done")]
    [InlineData("curl app/restart/status app/readyz/shutdown app/_snapshot/backup 'app/_tasks?actions=*reindex'")]
    [InlineData("nginx -t; nginx -T -c /etc/nginx/nginx.conf")]
    public void Compile_OrdinaryOrListedRead_NeedsNoApproval(string script) => Describe(FormatScriptStep(script)).ShouldBe("");

    [Theory]
    [InlineData("health", "")]
    [InlineData("backup", "")]
    [InlineData("cache/purge", "1 by 1 of approver")]
    public void Compile_HttpStep_IsTreatedLikeCurl(string path, string expected) =>
        Describe($"{{name: S, connector: http, command: [GET, 'http://app/{path}']}}").ShouldBe(expected);

    [Theory]
    [InlineData("health", true)]
    [InlineData("cache/purge", false)]
    public void AutomaticRollback_RequestThatNamesAction_IsNotCovered(string path, bool isCovered) =>
        HostCommandAnalyzer.CanRestoreEverything(new() { Argv = [$"touch /srv/a; curl app/{path}"], Shell = true }, "/work").ShouldBe(isCovered);

    private static string Describe(string step) => DescribeApprovals(Compile(CreateRequest([step]) with { Policy = LoadPolicy(SafeUrls) }));
}
