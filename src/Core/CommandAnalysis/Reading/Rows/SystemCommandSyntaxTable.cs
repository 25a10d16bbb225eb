namespace Cavra.Actors.CommandAnalysis.Reading.Rows;

/// <summary>The read-only syntax of programs that display system state: processes, memory, disks, users, packages, services and logs.</summary>
internal static class SystemCommandSyntaxTable
{
    public static (string Names, ReadOnlyCommandSyntax Command)[] All { get; } =
    [
        ("ps free uptime id groups whoami who w users last lastb uname arch nproc hostid locale tty logname getent pgrep pidof pstree", new("*")),
        ("lsblk lscpu lsmem lsmod lspci lsusb lslocks lsns lsipc ipcs findmnt vmstat iostat mpstat netstat systemd-detect-virt", new("*")),
        // Exclude `-s` and operands without a leading plus sign, which set the clock.
        ("date", new("uR =drf ~I --date= --reference= --file= --utc --universal --rfc-email --rfc-3339= --iso-8601? --debug", ",+*")),
        ("hostname", new("aAdfiIsy --alias --all-fqdns --domain --fqdn --long --ip-address --all-ip-addresses --short --yp --nis", "")),
        // Exclude `-C`, `-c`, `-D`, `-E` and `-n`, which clear the kernel log or change console logging.
        ("dmesg", new("deHJkPprSTtuVwWx =lfFs ~L --show-delta --reltime --human --json --kernel --nopager --force-prefix --raw --syslog --ctime "
            + "--notime --userspace --follow --follow-new --decode --color? --level= --facility= --file= --buffer-size= --time-format= --since= "
            + "--until=")),
        // Exclude `pidstat -e`, which starts a program.
        ("pidstat", new("dHhIlRrstuVvw =CGpT ~U --human --dec=")),
        ("top", new("bcHi1S =ndpuUwoeE", "", Requires: "b")),
        ("iotop", new("boPatkq =ndpu", "", Requires: "b")),
        ("sar", new("AbBdHqrRSuvwWyFhpz =fPnIseim ~j --human --dec= --iface= --dev=")),
        ("lsof", new("nPaltURXbwCE =pucd ~iFgsTKLOS")),
        ("fuser", new("avcmu46 =n --all --verbose --mount --user")),
        ("mount", new("lv =t", "")),
        ("swapon", new("sv --summary --show? --noheadings --bytes --raw --verbose", "", Requires: "s --summary --show")),
        ("lvs vgs pvs", new("av =oOS --all --noheadings --nosuffix --segments --units= --options= --select= --sort= --reportformat= --separator=")),
        ("smartctl", new("aHixAcj =dn --all --xall --health --info --attributes --capabilities --scan --json? --device= --nocheck=")),
        ("crontab", new("l =u", "", Requires: "l")),
        ("chage", new("li", Requires: "l")),
        ("timedatectl hostnamectl localectl", new("al --no-pager --all --json=", ",status,show ...,show-timesync,timesync-status,list-timezones")),
        ("sysctl", new("anNbeAaX =r --all --values --names --binary --ignore --pattern= --deprecated",
            ExtraCheck: read => !read.Operands.Exists(o => o.Dynamic || o.Text.Contains('=', StringComparison.Ordinal)))),
        ("systemctl", new("lqar =tpno --no-pager --no-legend --plain --full --all --quiet --value --failed --recursive --reverse --after --before "
            + "--type= --state= --property= --output= --lines= --user --system --show-types --timestamp=",
                ",status ...,show ...,cat ...,is-active ...,is-enabled ...,is-failed ...,is-system-running,get-default,list-units "
                    + "...,list-unit-files ...,list-timers ...,list-sockets ...,list-jobs ...,list-dependencies ...,list-automounts "
                    + "...,list-paths ...")),
        ("service", new("--status-all", ",* status")),
        // The journalctl options that delete, move or seal logs have only long names, and none of them is listed.
        ("journalctl", new("aefIklmNqrx0123456789 =ucgSUtTpoDiFM ~bn --all --full --no-full --follow --dmesg --merge --quiet --reverse --catalog "
            + "--fields --no-pager --no-tail --no-hostname --utc --system --user --pager-end --boot? --lines? --unit= --user-unit= --identifier= "
            + "--exclude-identifier= --priority= --facility= --grep= --case-sensitive? --since= --until= --cursor= --after-cursor= --show-cursor "
            + "--output= --output-fields= --field= --directory= --file= --root= --machine= --namespace= --invocation= --list-boots --disk-usage "
            + "--header --list-catalog --list-namespaces --list-invocations --verify --version --help --truncate-newline")),
        ("logrotate", new("dv --debug --verbose", Requires: "d --debug")),
        ("loginctl", new("al =pno --no-pager --no-legend --all --full --property= --value --output= --lines=",
            ",list-sessions,list-users,list-seats,session-status ...,show-session ...,user-status ...,show-user ...,seat-status ...,show-seat ...")),
        ("coredumpctl", new("1rq =n --no-pager --no-legend --json= --since= --until= --reverse", ",list ...,info ...")),
        ("dpkg", new("lLsSpC --list --listfiles --status --search --audit --print-avail", Requires: "l L s S p C --list --listfiles --status "
            + "--search")),
        ("dpkg-query", new("lLsSWp =f --list --listfiles --status --search --show --showformat= --no-pager")),
        ("rpm", new("qailRVfcdp --query --all --info --list --changelog --file --requires --provides --whatprovides= --qf= --queryformat= --last",
            Requires: "q --query")),
        ("apt apt-cache", new("aqin --installed --upgradable --all-versions --names-only",
            "list ...,show ...,search ...,policy ...,depends ...,rdepends ...,showpkg ...,madison ...")),
        ("yum dnf", new("qC --quiet --cacheonly --installed --available --updates --all",
            "list ...,info ...,repolist ...,check-update ...,provides ...,search ...,history,history list ...,history info ...")),
        ("openssl", new("-in= -inform= -noout -text -subject -issuer -serial -dates -startdate -enddate -checkend= -checkhost= -checkip= "
            + "-fingerprint -sha1 -sha256 -purpose -modulus -pubkey -ext= -nameopt= -certopt= -email -hash -CAfile= -CApath= -untrusted= "
            + "-verify_hostname= -connect= -servername= -showcerts -brief -starttls= -verify= -verify_return_error -alpn= -status -tls1_2 -tls1_3 "
            + "-a -d",
                    "version,x509,crl,s_client,verify ...,ciphers ...,rand *")),
        // Wrappers. The command that they start is evaluated separately.
        ("env", new("i0v =uC --ignore-environment --null --unset= --chdir=", EndsAtOperand: true)),
        ("timeout", new("fpv =ks --foreground --preserve-status --verbose --kill-after= --signal=", EndsAtOperand: true)),
        ("nice", new("=n --adjustment=", EndsAtOperand: true)),
        ("ionice", new("t =cn --class= --classdata= --ignore", EndsAtOperand: true)),
        ("stdbuf", new("=ioe --input= --output= --error=", EndsAtOperand: true)),
        ("setsid", new("cfw --ctty --fork --wait", EndsAtOperand: true)),
        ("time", new("pvV =f --portability --verbose --quiet --format=", EndsAtOperand: true)),
    ];
}
