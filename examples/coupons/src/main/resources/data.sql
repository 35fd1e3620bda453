INSERT IGNORE INTO campaign (id, stock) VALUES (1, 100);
