namespace Cavra.Actors.WorkerAgent.Tests.HostChanges;

/// <summary>Generates commands for the files and services of <see cref="LiveHost"/>, with a failure at any position.</summary>
internal sealed class LiveCommandGenerator(Random random)
{
    private const string Data = "/srv/live/data";

    /// <summary>Someone else may have broken a configuration on disk, which the running service has not read.</summary>
    internal string CreateSetup() => random.Next(8) switch
    {
        0 => "echo mistake >/etc/nginx/other.site",
        1 => "echo bad 1 >/etc/store.conf",
        _ => "true",
    };

    internal string[] CreateSteps() => [.. Enumerable.Range(0, 1 + random.Next(3)).Select(_ => CreateScript())];

    private string CreateScript()
    {
        var parts = Enumerable.Range(0, 1 + random.Next(3)).Select(_ => CreateCommand()).ToList();
        if (random.Next(5) == 0)
            parts = ["systemctl stop store", CreateDataCommand(), Pick("systemctl start store", "systemctl start front", "true")];
        if (random.Next(3) == 0)
            parts.Insert(random.Next(parts.Count + 1), Pick("false", "test -e /missing", "cp /missing /srv/live/copy"));
        return parts.Aggregate((script, part) => script + Pick(" && ", " && ", " && ", " || ", "; ") + part);
    }

    private string CreateCommand() => random.Next(10) switch
    {
        < 3 => $"systemctl {Pick("stop", "start", "restart")} {Pick("store", "store", "front", "app", "nginx", "green", "blue")}",
        3 => $"{Pick("nginx -t && ", "")}systemctl {Pick("reload", "restart")} nginx",
        4 => $"sed -i {Pick("s/768/1024/", "s/768/many/")} /etc/nginx/nginx.conf",
        5 => $"sed -i {Pick("s/1/2/", "s/good/bad/", "s/bad/good/")} /etc/store.conf{Pick("", " && systemctl restart store")}",
        6 => Pick("mkdir -p /srv/live/old", "rm -f /etc/nginx/other.site", "touch /srv/live/flag"),
        _ => CreateDataCommand(),
    };

    private string CreateDataCommand() => Pick(
        $"mv {Data} {Data}.bak", $"mv {Data} {Data}.bak", $"mv {Data}.bak {Data}", $"mv {Data} /srv/live/old/", $"cp {Data} {Data}.bak",
        $"cp /srv/live/backup {Data}", $"rm {Data}", $"chmod 600 {Data}", $"chown nobody {Data}", $"echo note >> {Data}",
        $"sed -i s/original/edited/ {Data}", $"mv /srv/live/backup {Data}");

    private string Pick(params string[] choices) => choices[random.Next(choices.Length)];
}
