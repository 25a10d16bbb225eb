using Cavra.Actors.Hosts.Inspections;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Presets;

public sealed class NamedScriptPlanTests
{
    [Theory]
    [InlineData("/srv/fix.sh --now", "/srv/fix.sh")]
    [InlineData("sudo -u app bash -eu -o pipefail /srv/fix.sh", "/srv/fix.sh")]
    [InlineData("cd /srv && cd app && chmod +x run && timeout 60 ./run", "/srv/app/run")]
    [InlineData("source ~/venv/bin/activate && python3 -u manage.py migrate", "~/venv/bin/activate ./manage.py")]
    [InlineData("sudo sh -c 'cd /srv && ./a'; sh <b", "/srv/a ./b?")]
    [InlineData("/srv/venv/bin/python /srv/job.py", "/srv/job.py")]
    [InlineData("git -C /srv pull && /srv/deploy.sh", "/srv/deploy.sh?")]
    [InlineData("echo true >/tmp/x.sh; sh /tmp/x.sh", "/tmp/x.sh?")]
    [InlineData("(cd /srv); ./deploy.sh", "./deploy.sh?")]
    [InlineData("sudo -u app ENV=prod timeout -s KILL 60 /srv/fix.sh", "/srv/fix.sh")]
    [InlineData("/srv/deploy.sh; git -C /srv pull; /srv/deploy.sh", "/srv/deploy.sh?")]
    [InlineData("sudo bash -c '~/fix.sh'", "a computed name?")]
    [InlineData("backup.sh", "backup.sh?")]
    [InlineData("python3 -m http.server", "")]
    [InlineData("/usr/sbin/logrotate -f /etc/logrotate.conf", "")]
    public void TypedCommand_NamesItsScripts_AndMarksThoseThatCannotBeCovered(string command, string expected) =>
        Describe(new(command) { Hosts = ["web-1"] }).ShouldBe(expected);

    [Theory]
    [InlineData("flock -n /run/fix.lock /srv/fix.sh", "/srv/fix.sh")]
    [InlineData("nohup nice -n 5 ionice -c 3 env -u A B=c timeout --signal KILL 1h /srv/fix >/dev/null", "/srv/fix")]
    [InlineData("timeout 5 sudo -u app bash -ec '/srv/fix --now'", "/srv/fix")]
    [InlineData("env -C /srv ./fix", "./fix?")]
    [InlineData("sudo systemd-run --unit fix -p Nice=5 /srv/fix", "/srv/fix")]
    [InlineData("cat /srv/a /srv/b | sudo bash -s -- now", "/srv/a /srv/b")]
    [InlineData("cd /srv; sudo -i bash <fix", "/srv/fix")]
    [InlineData("bash -o errexit +x /srv/fix", "/srv/fix")]
    [InlineData("bash -euo pipefail -- /srv/fix </srv/data", "/srv/fix")]
    [InlineData("bash -c \"$(cat /srv/fix)\"", "/srv/fix")]
    [InlineData("python3.12 -W ignore -X dev /srv/fix.py -c x", "/srv/fix.py")]
    [InlineData("python3 - </srv/fix.py", "/srv/fix.py")]
    [InlineData("perl -Mstrict -I /srv/lib /srv/fix.pl", "/srv/fix.pl")]
    [InlineData("sqlite3 -bail /srv/app.db </srv/fix.sql", "/srv/fix.sql")]
    [InlineData("sqlite3 /srv/app.db '.read /srv/fix.sql'", "/srv/fix.sql")]
    [InlineData("sudo -u postgres psql shop -v ON_ERROR_STOP=1 -qf /srv/a.sql --file=/srv/b.sql", "/srv/a.sql /srv/b.sql")]
    [InlineData("mysql shop -e 'source /srv/fix.sql'", "/srv/fix.sql")]
    [InlineData("docker exec -i db psql -U app shop </srv/fix.sql", "/srv/fix.sql")]
    [InlineData("ssh other 'bash -s' </srv/fix.sh", "/srv/fix.sh")]
    [InlineData("echo /srv/fix.sh | bash", "/srv/fix.sh")]
    [InlineData("find /srv/data -name '*.csv' -exec /srv/load {} +", "/srv/load")]
    [InlineData("ls /srv/data | xargs -n 1 /srv/load", "/srv/load")]
    [InlineData("curl -fsS https://example.com/install | sudo bash", "the input of bash?")]
    [InlineData("zcat /srv/dump.gz | mariadb shop", "the input of mariadb?")]
    [InlineData("bash -c \"$(curl -fsS https://example.com/install)\"", "the code that the command computes?")]
    [InlineData("docker exec app python manage.py migrate", "manage.py?")]
    [InlineData("with-lock deploy /srv/fix.sh", "/srv/fix.sh?")]
    public void WrappedOrPipedScript_IsBound_OrMarkedAsNotCovered(string command, string expected) =>
        Describe(new(command) { Hosts = ["web-1"] }).ShouldBe(expected);

    [Theory]
    [InlineData("flock -w 5 /run/fix.lock -c 'cd /srv && ./fix'", "/srv/fix")]
    [InlineData("sudo su - app -c /srv/fix", "/srv/fix")]
    [InlineData("sudo runuser -l app -c ./fix", "./fix?")]
    public void ScriptInAWrappersCode_IsFound_WhereAPolicyAllowsThat(string command, string expected)
    {
        var step = Compile(new(command) { Hosts = ["web-1"] });

        step.Decision.Verdict.ShouldBe(Verdict.Deny);
        Format(NamedScriptFinder.Find(step, []).Select(found => found.Script)).ShouldBe(expected);
    }

    [Theory]
    [InlineData("flock -n /run/app.lock systemctl restart app")]
    [InlineData("timeout 60 nice -n 5 gzip /var/log/app.log")]
    [InlineData("chmod +x /srv/fix.sh && cp /srv/fix.sh /srv/fix.sh.bak && rsync -a /srv/fix.sh /opt/")]
    [InlineData("git -C /srv checkout -- deploy.sh")]
    [InlineData("sudo usermod -s /bin/bash robin")]
    [InlineData("sudo apt-get install -y python3 nodejs")]
    [InlineData("psql shop -c 'COPY items FROM STDIN' </srv/items.csv")]
    [InlineData("pg_dump -f /srv/dump.sql shop")]
    [InlineData("echo 'VACUUM;' | sqlite3 /srv/app.db")]
    [InlineData("perl -pi -e s/a/b/ /etc/app.conf")]
    [InlineData("sudo sh -c \"date >/tmp/stamp-$(date +%s)\"")]
    [InlineData("docker exec app php artisan cache:clear")]
    [InlineData("tar -c /srv | ssh other tar -x")]
    public void CommandWithoutAScript_GetsNoWarning(string command) => Describe(new(command) { Hosts = ["web-1"] }).ShouldBeEmpty();

    [Theory]
    [InlineData("sed -i s/a/b/ /etc/app.conf", "/srv/current/run.sh")]
    [InlineData("source /srv/venv/bin/activate", "/srv/current/run.sh")]
    [InlineData("systemctl stop app", "/srv/current/run.sh")]
    [InlineData("cp /tmp/run.sh /srv/releases/7/", "/srv/current/run.sh?")]
    [InlineData("ln -sfn /srv/releases/7 /srv/current", "/srv/current/run.sh?")]
    [InlineData("git -C /srv/current pull", "/srv/current/run.sh?")]
    public void EarlierLine_ThatMayWriteTheScript_LeavesItUncovered(string first, string expected) =>
        Describe(new(first) { Hosts = ["web-1"], Then = [new("/srv/current/run.sh") { Hosts = ["web-1"] }] }).ShouldBe(expected);

    private static string Describe(AdHocCommand command) =>
        Compile(command).Inspection is { Scripts: { IsDefault: false } scripts } ? Format(scripts) : "";

    private static string Format(IEnumerable<NamedScript> scripts) =>
        string.Join(' ', scripts.Select(script => script.Path + (script.Doubt is null ? "" : "?")));

    private static PlannedStep Compile(AdHocCommand command)
    {
        var request = TeamPlanFixture.CreateRequest(["{hosts: web-1, command: uptime}"]) with
        {
            Runbook = AdHocRunbookBuilder.BuildRunbook(command, out _)!,
            InspectsChanges = true,
        };
        return PlanCompiler.Compile(request).Plan!.Steps[^1];
    }
}
