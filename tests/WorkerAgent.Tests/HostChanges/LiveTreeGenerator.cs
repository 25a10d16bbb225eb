namespace Cavra.Actors.WorkerAgent.Tests.HostChanges;

/// <summary>Generates commands on patterns and directories of <see cref="LiveHost"/>, and what other programs do to those in the meantime.</summary>
internal sealed class LiveTreeGenerator(Random random)
{
    internal const string Setup = """
        cd /srv/live; mkdir -p logs app/conf app/cache outside empty; mkdir -p ~root; ln -sfn /srv/live ~root/live
        for name in logs/web.log logs/web.log.1 logs/db.log app/conf/a.conf app/cache/a.conf outside/a.conf; do echo "old $name" >$name; done
        chown -R deploy app; chown -R nobody outside; chmod 600 outside/a.conf; tar cf /srv/app.tar -C app .
        """;

    private const string Rotate = "cd /srv/live/logs; mv web.log.1 web.log.2; mv web.log web.log.1; echo old newest >web.log";

    private static readonly string[] Commands =
    [
        "chown -R nobody /srv/live", "rm -f /srv/live/logs/*.log.[0-9]", "mv /srv/live/ /srv/live.old/; mkdir /srv/live",
        "chown -R nobody /srv/live/app", "chmod -R go= ~/live/app", "chgrp -R nogroup /srv/live/app/*", "chmod 600 /srv/live/logs/* /srv/live/dat?",
        "find /srv/live/app -type f -exec chmod 640 {} +", "sed -i s/old/new/ /srv/live/logs/*.log", "cd /srv/live; mv logs/*.log* dat? empty/",
        "cp /srv/live/logs/* ~/live/empty", "mv /srv/live/app/cache /srv/live/app/cache.old", "cp -r /srv/live/app /srv/live/copy",
        "cp -a /srv/live/app/. /srv/live/empty", "mkdir -p /srv/live/r/2; tar xf /srv/app.tar -C /srv/live/r/2; chown -R nobody /srv/live/r/2",
    ];

    /// <summary>Consecutive numbers cover every command.</summary>
    internal string CreateScript(int number) => Commands[number % Commands.Length] + Pick("", "", "; false", "; systemctl restart store");

    internal string CreateDisturbance() => Pick(
        Rotate,
        $"{Rotate}; cd /srv/live/app; mv conf conf.real; ln -s ../outside conf",
        "ln -sf ../../outside/a.conf /srv/live/app/conf/a.conf",
        "ln -sf ../outside/a.conf /srv/live/logs/web.log.1");

    private string Pick(params string[] choices) => choices[random.Next(choices.Length)];
}
