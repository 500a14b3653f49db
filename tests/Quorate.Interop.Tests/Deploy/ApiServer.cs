namespace Quorate.Interop.Tests.Deploy;

/// <summary>Stands in for the Kubernetes API server. It serves only the chart's StatefulSet, over TLS and to the pods' token.</summary>
internal sealed class ApiServer
{
    public const string Port = "6443";

    public static readonly (string Volume, string Path) Account = ("account", "/run/secrets/kubernetes.io/serviceaccount");

    private const string Program = """
        import http.server, os, ssl, sys, time
        os.chdir(sys.argv[1])
        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                allowed = self.path == '/apis/apps/v1/namespaces/prod/statefulsets/quorate' and self.headers['Authorization'] == 'Bearer pod'
                body = open('set.json', 'rb').read() if allowed else b''
                pod = int(self.client_address[0].split('.')[-1])
                self.send_response(503 if time.time() < os.path.getmtime('set.json') + 2 * pod and body else 200 if body else 403)
                self.send_header('Content-Length', len(body))
                self.end_headers()
                self.wfile.write(body)
        server = http.server.ThreadingHTTPServer(('', int(sys.argv[2])), Handler)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain('server.pem')
        server.socket = tls.wrap_socket(server.socket, server_side=True)
        print('ready', flush=True)
        server.serve_forever()
        """;

    private readonly string _volume;

    /// <summary>Starts the server. It refuses all requests until the first call of <see cref="Scale"/>.</summary>
    public ApiServer(Containers containers)
    {
        _volume = containers.Volume(Account.Volume);
        using var authority = new Authority();
        Write("server.pem", File.ReadAllText(authority.Issue("kubernetes", Containers.Outsider.Host)));
        Write("ca.crt", File.ReadAllText(authority.File));
        Write("namespace", "prod");
        Write("token", "pod");
        Write("set.json", "");
        containers.Run(Containers.Outsider with { Mounts = [Account] }, Prerequisites.Python, "-c", Program, Account.Path, Port);
    }

    /// <summary>
    /// Sets the replicas. The server then answers the first pod with 503 for two seconds, the second for four, and so on. The pods must
    /// therefore retry, and those that stop together learn the reason at different times.
    /// </summary>
    public void Scale(int replicas) => Write("set.json", $$"""{ "spec": { "replicas": {{replicas}}, "ordinals": { "start": 1 } } }""");

    private void Write(string name, string text) => File.WriteAllText(Path.Combine(_volume, name), text);
}
