using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Tests.Sessions.Undo;

public class ReloadDetectorTests
{
    [Theory]
    [InlineData("sudo systemctl daemon-reload && sudo systemctl --no-block restart app; systemctl status app | head")]
    [InlineData("sudo nginx -t && sudo nginx -s reload >/dev/null")]
    [InlineData("service app stop; sleep 1; service app start")]
    [InlineData("/etc/init.d/app reload")]
    [InlineData("supervisorctl reread && supervisorctl -c /etc/s.conf update")]
    [InlineData("sudo -u postgres psql -Atc 'SELECT pg_reload_conf(); SHOW work_mem;'")]
    [InlineData("su - postgres -c \"psql -c 'select pg_catalog.pg_reload_conf()'\"")]
    [InlineData("sudo sh -c 'pg_ctlcluster 15 main reload'")]
    [InlineData("cd /srv && docker compose -f app.yaml restart api")]
    [InlineData("docker exec web nginx -s reload")]
    [InlineData("kill -HUP $(cat /run/app.pid)")]
    [InlineData("sysctl -p /etc/sysctl.d/app.conf")]
    public void Reload_IsRecognized_AndRepeatable(string script) => Detect(script).ShouldBe((true, true));

    [Theory]
    [InlineData("systemctl start app")]
    [InlineData("kill -HUP 4711")]
    public void StartOrSignalByNumber_IsRecognized_ButNotRepeatable(string script) => Detect(script).ShouldBe((true, false));

    [Theory]
    [InlineData("systemctl status app")]
    [InlineData("systemctl stop app; systemctl start other")]
    [InlineData("systemctl restart app && rm -r /srv/old")]
    [InlineData("systemctl restart app > /etc/app.conf")]
    [InlineData("systemctl \"$(cat /tmp/verb)\" app")]
    [InlineData("sh /opt/migrate.sh; systemctl restart app")]
    [InlineData("eval \"$X\"; systemctl restart app")]
    [InlineData("psql -c 'truncate orders; select pg_reload_conf()'")]
    [InlineData("psql -c 'select pg_reload_conf(), pg_promote()'")]
    [InlineData("psql -c 'select pg_promote()'; nginx -s reload")]
    [InlineData("psql -f drop.sql -c 'select pg_reload_conf()'")]
    [InlineData("docker compose up -d")]
    public void OtherCommand_IsNotRecognized(string script) => Detect(script).ShouldBe((false, false));

    private static (bool IsReload, bool IsRepeatable) Detect(string script)
    {
        var step = SessionTestData.Step(1) with { Command = new StepCommand { Argv = [script], Shell = true } };
        return (ReloadDetector.IsRestartOrReload(step), ReloadDetector.IsRepeatable(step));
    }
}
