using System.CommandLine;

namespace Cavra.Actors.Cli.Help;

/// <summary>The examples in the help and in the CLI reference. Each one fits a terminal of 80 columns.</summary>
internal static class CommandExamples
{
    private const int MaxExamples = 4;

    private static readonly string[] Overview =
    [
        "cavra login cavra.example.com",
        "cavra do --hosts web-1 -- uptime",
        "cavra run start rb-host-health --ticket HOST-1 --watch",
        "cavra approve 42",
    ];

    // An example belongs to the command whose names it starts with. A group shows the first example of its first subcommands.
    private static readonly string[] Examples =
    [
        "do --hosts web-1 -- uptime",
        "do --hosts role=web -- journalctl -u nginx -n 50",
        "do --hosts web-1 --rollback \"rm /tmp/drain\" -- touch /tmp/drain",
        "do --cluster shop -- kubectl get pods",
        "run start rb-host-health --ticket HOST-1 --watch",
        "run start rb-restart --env prod -t INC-1 -i service=nginx",
        "run preview rb-restart --env prod",
        "run list --state failed --since 24h",
        "run show 42",
        "run watch 42 --exit-status",
        "run logs 42 --step 2 --host web-1",
        "run why 42",
        "run pause 42 --reason \"Error rate is rising\"",
        "run resume 42",
        "run retry 42 --reason \"The host is back\"",
        "run rerun 42 --watch",
        "run cancel 42 --reason \"Wrong hosts\"",
        "run rollback 42 --reason \"The check failed\"",
        "runbook list --search certificate",
        "runbook list --tag database",
        "runbook validate restart.yaml",
        "runbook apply restart.yaml",
        "runbook show rb-restart",
        "runbook check disk-full.md",
        "runbook draft INC-1 --out disk-full.md",
        "runbook import site.yml --out site.yaml",
        "approvals",
        "approvals 42",
        "approve 42",
        "approve 42 --step 2 --comment \"Checked the preview\"",
        "reject 42 --comment \"Not during the sale\"",
        "investigate INC-1 --env prod --reason \"The shop is slow\"",
        "investigate INC-1 --with disk-full.md --guided",
        "investigate INC-1 --close \"Rotated the logs\"",
        "login cavra.example.com",
        "login cavra.example.com --device",
        "whoami",
        "doctor",
        "doctor -o json",
        "context list",
        "context use production",
        "schedule add nightly --runbook rb-check --cron \"0 3 * * *\"",
        "schedule list",
        "schedule run nightly",
        "schedule edit nightly --cron \"0 4 * * *\"",
        "schedule pause nightly --reason \"Database migration\"",
        "notification channel add alerts --env prod",
        "notification channel add pager --type pagerduty --event session.failed",
        "notification channel test alerts",
        "notification list --state dead",
        "notification resend 17",
        "hook add alerts --file alertmanager-rules.json",
        "hook list",
        "hook deliveries alerts",
        "hook test alert.json --hook alerts",
        "source add ops --git https://git.example.com/ops.git --path runbooks",
        "source list",
        "source look ops",
        "host add web-1 web-2 --user deploy --key-file deploy.key --env prod",
        "host list --label role=web",
        "host test web-1",
        "host edit web-1 --label role=web",
        "host scan web-1",
        "host import inventory.ini --env prod --dry-run",
        "kube add shop --env prod --kubeconfig shop.yaml",
        "kube list",
        "kube check shop",
        "db add shop --env prod --url postgresql://db-1/shop",
        "db grants shop",
        "db check shop",
        "sql shop \"SELECT count(*) FROM orders\"",
        "sql shop --file report.sql --csv",
        "edit web-1:/etc/nginx/nginx.conf",
        "credential put cred-ssh --env prod < id_ed25519",
        "credential list",
        "worker list",
        "worker token db-1 --env prod --policy team",
        "worker join --token-file token.txt",
        "worker enroll worker-1 --out certificates",
        "worker drain worker-1 --reason \"Kernel update\"",
        "policy preset team",
        "policy show",
        "policy suggest rb-restart --propose",
        "policy suggest disk-full.md --hosts web-1",
        "policy suggest --command \"/opt/shop/clear-cache\" --hosts web-1",
        "policy proposal list",
        "policy proposal accept pol-3f9a1c2b7d4e",
        "grant list --all",
        "grant show grant-42-1",
        "grant revoke grant-42-1",
        "policy check policy.yaml",
        "policy propose policy.yaml --reason \"Allow zfs\"",
        "setup",
        "setup --admin ann@example.com --admin bob@example.com",
        "setup --remote-worker dc2-1 --no-login",
        "evidence get 42 -o evidence-42.zip",
        "evidence verify evidence-42.zip",
        "evidence archive --since 30d -o last-month.zip",
        "up",
    ];

    /// <param name="path">The command's names, such as <c>run start</c>, or an empty string for <c>cavra</c> itself.</param>
    internal static string[] ForCommand(Command command, string path) => path.Length == 0 ? Overview :
    [
        .. Examples.Where(example => (example + " ").StartsWith(path + " ", StringComparison.Ordinal))
            .DistinctBy(example => command.Subcommands.Count > 0 ? example[path.Length..].TrimStart().Split(' ')[0] : example)
            .Take(MaxExamples).Select(example => "cavra " + example),
    ];
}
