using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Scripts.Ssh;

/// <summary>
/// Builds the shell code that receives all of a command's piped input without writing it to disk as it is. Small input is a file in memory.
/// Large input is encrypted with a key that only this shell knows, and the command reads it from a pipe. Each is the fallback for the other.
/// </summary>
/// <remarks>SSH certificates cover this text, so changing it requires a new <c>FormatLevel</c>.</remarks>
internal static class PipedInputScript
{
    /// <summary>Shell code that removes the input and the step's other files.</summary>
    public const string RemoveFiles = "cavra_remove_files\n";

    // Opening the pipe ends a writer that still waits for its reader.
    private const string Functions = """
        cavra_input=
        cavra_remove_files() {
          if [ -p "$cavra_files/stdin" ]; then rm -rf "$cavra_files" 4<>"$cavra_files/stdin"; else rm -rf "$cavra_files"; fi
          [ -z "$cavra_input" ] || rm -f "$cavra_input"
        }
        cavra_lack() { cavra_remove_files; echo "${1:-its input files cannot be written there}" >&2; exit 1; }
        cavra_cipher() { CAVRA_INPUT_KEY=$cavra_key openssl enc -aes-256-ctr -nosalt -pass env:CAVRA_INPUT_KEY "$@" 2>/dev/null; }
        cavra_create_key() {
          cavra_key=$(od -An -N32 -tx1 /dev/urandom | tr -dc 0-9a-f) && [ ${#cavra_key} -eq 64 ] && cavra_cipher </dev/null >/dev/null
        }
        cavra_reserve_memory() {
          for cavra_place in /dev/shm /run/lock; do
            cavra_input=$(mktemp "$cavra_place/cavra.XXXXXXXXXX") || continue
            head -c "$1" /dev/zero >"$cavra_input" && return
            rm -f "$cavra_input"
          done 2>/dev/null
          cavra_input=
          return 1
        }

        """;

    /// <param name="checksHash">Whether the host does not trust the worker, as with a certificate.</param>
    public static string Build(InputFile file, CommandOutputMarkers marks, bool checksHash)
    {
        var size = file.Size.ToString(CultureInfo.InvariantCulture);
        var reserve = $"cavra_reserve_memory {size}";
        var choose = file.Size <= PipedInput.MaxMemoryBytes ? $"{reserve} || cavra_create_key" : $"cavra_create_key || {reserve}";
        var check = checksHash
            ? $"case $(cavra_read_input | {{ sha256sum || shasum -a 256; }}) in {file.Sha256}*) ;; *) cavra_lack ;; esac"
            : ":";
        return Functions + $$"""
            {{choose}} || cavra_lack 'its piped input needs openssl there, or room in /dev/shm'
            printf '%s\n' {{RemoteScriptBuilder.QuoteForShell(marks.FileRequest)}}
            if [ -n "$cavra_input" ]; then
              cavra_read_input() { cat "$cavra_input"; }
              head -c {{size}} >"$cavra_input" && [ $(wc -c <"$cavra_input") -eq {{size}} ] || cavra_lack
            else
              cavra_read_input() { cavra_cipher -d <"$cavra_files/.input"; }
              head -c {{size}} | cavra_cipher >"$cavra_files/.input" && [ $(wc -c <"$cavra_files/.input") -eq {{size}} ] || cavra_lack
            fi
            {{check}}
            if [ -n "$cavra_input" ]; then
              ln -s "$cavra_input" "$cavra_files/stdin" || cavra_lack
            else
              mkfifo "$cavra_files/stdin" || cavra_lack
              ( exec </dev/null >/dev/null 2>&1 3<&- && exec >"$cavra_files/stdin" && cavra_read_input ) &
            fi
            unset cavra_key

            """;
    }
}
